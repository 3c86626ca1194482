using System.Net;
using GoQueue.Core.Text;
using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Configuration;

/// <summary>The result of loading: either the options or all errors found.</summary>
internal sealed record ConfigurationOutcome(
    CommandLine CommandLine,
    EffectiveConfiguration Values,
    ServerOptions? Options,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Warnings
);

/// <summary>Loads the configuration. Precedence, highest first: flags, environment, file, defaults. Reports all errors together.</summary>
internal static class ConfigurationLoader
{
    public static ConfigurationOutcome Load(IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment)
    {
        List<string> problems = [];
        List<string> warnings = [];
        List<GivenValue> given = [.. EnvironmentValues.ReadImageDefaults(environment)];
        CommandLine line = CommandLine.Read(arguments, problems);

        // Read in ascending precedence, so the last value wins. Overridden values are still validated.
        string? path = line.ConfigPath ?? environment.GetValueOrDefault(EnvironmentValues.ConfigVariable);
        HashSet<string> expanded = new(StringComparer.Ordinal);
        if (path is not null)
        {
            ConfigurationFile.Read(path, Expand, name => EnvironmentValues.FindImageDefault(environment, name), given, problems);
        }

        EnvironmentValues.Read(environment, expanded, given, warnings);
        given.AddRange(line.Values);

        EffectiveConfiguration values = new();
        foreach (GivenValue value in AliasResolution.Resolve(given, problems, warnings))
        {
            Check(value, values, problems);
        }

        if (!line.CheckConfig && PodCatalog.ReadRack(values, problems) is { } rack)
        {
            Check(rack, values, problems);
        }

        TlsOptions? tls = null;
        ClusterSecretFile? secrets = null;
        ClusterSecretFile? sqsSecrets = null;
        if (problems.Count == 0)
        {
            CheckTogether(values, problems);
            ClusterChecks.Check(values, problems);
            ProxyCatalog.Check(values, problems);
            AccessCatalog.Check(values, problems);
            TieringCatalog.Check(values, problems, loadsKey: !line.CheckConfig);
            BackupCatalog.Check(values, problems, loadsKey: !line.CheckConfig);
            if (line.CheckConfig)
            {
                TlsLoading.Check(values, problems);
                CertificatePreview.Check(values, problems, TimeProvider.System);
            }
            else
            {
                tls = TlsLoading.Load(values, problems);
                secrets = NetworkAccessCatalog.LoadSecrets(values, problems, NetworkAccessCatalog.SecretFile);
                sqsSecrets = SqsCatalog.LoadSecrets(values, problems);
            }
        }

        ServerOptions? options =
            problems.Count == 0 && tls is not null
                ? ServerOptions.Bind(values, tls) with
                {
                    ClusterSecrets = secrets,
                    SqsSecrets = sqsSecrets,
                    SecretFiles = SecretFile.FindAll(values),
                }
                : null;
        warnings.AddRange(options?.SecretFiles.SelectMany(static file => file.Warnings()) ?? []);
        if (options?.DataDirectory is { } data && (OptionAliases.IsUnexpanded(data) || data != data.Trim()))
        {
            warnings.Add($"data is used literally, so the data directory is '{Path.GetFullPath(data)}'");
        }

        if (
            values.GivenFor(OptionCatalog.Bind) is [_, { Source: OptionSource.Image }, .., { Source: OptionSource.File } bind]
            && IPAddress.IsLoopback(values.Get(OptionCatalog.Bind))
        )
        {
            warnings.Add($"bind = '{bind.Text}' ({bind.Source}): the ports accept connections only from the container's own network");
        }

        return new ConfigurationOutcome(line, values, options, problems.ConvertAll(Secrets.Redact), warnings);

        string? Expand(string key, string variable)
        {
            string? value = environment.GetValueOrDefault(variable);
            if (OptionAliases.Find(key) is not null)
            {
                return string.IsNullOrWhiteSpace(value) ? null : value.Trim();
            }

            expanded.Add(variable);
            return value;
        }
    }

    private static void Check(GivenValue value, EffectiveConfiguration values, List<string> problems)
    {
        if (OptionCatalog.Find(value.Key) is not { } option)
        {
            string? nearest = NearestName.Of(value.Key, [.. OptionAliases.AllKeys]);
            string hint = nearest is null ? "see --help" : $"did you mean {nearest}?";
            problems.Add($"{value.Key} ({value.Source}): there is no such option; {hint}");
        }
        else if (!option.Accepts(value.Text))
        {
            problems.Add(value.Expected(option.Allowed));
        }
        else
        {
            values.Override(value);
        }
    }

    /// <summary>Reports options that are invalid only in combination.</summary>
    public static void CheckTogether(EffectiveConfiguration values, List<string> problems)
    {
        if (values.Get(OptionCatalog.GroupsHeartbeat) * 2 > values.Get(OptionCatalog.GroupsSessionTimeout))
        {
            problems.Add(
                $"groups.heartbeat-interval ({values.SourceOf(OptionCatalog.GroupsHeartbeat)}): must be at most half of "
                    + $"groups.session-timeout = '{values.TextOf(OptionCatalog.GroupsSessionTimeout)}' "
                    + $"({values.SourceOf(OptionCatalog.GroupsSessionTimeout)})"
            );
        }

        IPAddress bind = values.Get(OptionCatalog.Bind);
        if (!IPAddress.IsLoopback(bind) && !values.Get(OptionCatalog.InsecurePublic) && !values.Get(AccessCatalog.Enabled))
        {
            problems.Add(
                $"bind = '{bind}' ({values.SourceOf(OptionCatalog.Bind)}): the address is reachable from other machines and "
                    + "authentication is disabled; set auth.enabled=true, bind to loopback, or pass --insecure-public if access to the node "
                    + "is restricted by other means"
            );
        }

        if (values.Get(KafkaOptionCatalog.ExternalPort) >= 0 && values.Get(OptionCatalog.KafkaPort) < 0)
        {
            problems.Add($"{KafkaOptionCatalog.ExternalPort.Key} adds a second Kafka listener: also set {OptionCatalog.KafkaPort.Key}");
        }

        Option<int>[] ports =
        [
            OptionCatalog.HttpPort,
            OptionCatalog.GrpcPort,
            OptionCatalog.KafkaPort,
            KafkaOptionCatalog.ExternalPort,
            SqsCatalog.Port,
            OptionCatalog.MetricsPort,
            OptionCatalog.PeerPort,
        ];
        foreach (IGrouping<int, Option<int>> same in ports.GroupBy(values.Get).Where(group => group.Key > 0 && group.Count() > 1))
        {
            problems.Add(
                $"port {same.Key} is assigned to {string.Join(" and ", same.Select(port => $"{port.Key} ({values.SourceOf(port)})"))}: "
                    + "each listener needs its own port"
            );
        }

        if (values.Get(OptionCatalog.HttpBodyMemory) < values.Get(OptionCatalog.HttpMaxBody))
        {
            problems.Add(
                $"http.body-memory = '{values.TextOf(OptionCatalog.HttpBodyMemory)}' "
                    + $"({values.SourceOf(OptionCatalog.HttpBodyMemory)}): must be at least http.max-body-bytes "
                    + $"({values.TextOf(OptionCatalog.HttpMaxBody)})"
            );
        }
    }
}
