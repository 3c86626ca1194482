using System.Text.RegularExpressions;

namespace GoQueue.Server.Configuration;

/// <summary>
/// Reads <c>GOQUEUE_*</c> variables. Unknown names cause a warning, not an error. Variables of Kubernetes and the CLI are ignored.
/// </summary>
internal static partial class EnvironmentValues
{
    public const string ConfigVariable = Option.EnvironmentPrefix + "CONFIG";

    /// <summary>Replaces the usual prefix in the variables of the container image, so that the user's file overrides them.</summary>
    private const string ImagePrefix = Option.EnvironmentPrefix + "IMAGE_";

    public static IEnumerable<GivenValue> ReadImageDefaults(IReadOnlyDictionary<string, string> environment) =>
        from option in OptionCatalog.All
        let text = FindImageDefault(environment, option.EnvironmentName)
        where text is not null
        select new GivenValue(option.Key, text, new OptionSource.Image());

    public static string? FindImageDefault(IReadOnlyDictionary<string, string> environment, string variable) =>
        variable.StartsWith(Option.EnvironmentPrefix, StringComparison.Ordinal)
            ? environment.GetValueOrDefault(ImagePrefix + variable[Option.EnvironmentPrefix.Length..])
            : null;

    /// <param name="expanded">
    /// The variables that the file uses in its options. They are not aliases, so <c>data: ${GOQUEUE_DATA_DIR}/a</c> keeps its meaning.
    /// </param>
    public static void Read(
        IReadOnlyDictionary<string, string> environment,
        IReadOnlySet<string> expanded,
        List<GivenValue> values,
        List<string> warnings
    )
    {
        Dictionary<string, Option> byName = OptionCatalog.All.ToDictionary(option => option.EnvironmentName, StringComparer.Ordinal);
        foreach ((string name, string text) in environment.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (
                !name.StartsWith(Option.EnvironmentPrefix, StringComparison.Ordinal)
                || name == ConfigVariable
                || name.StartsWith(ImagePrefix, StringComparison.Ordinal)
                || IsOfTheCommandLine(name)
                || IsOfAService(name, text)
            )
            {
                continue;
            }

            if (byName.TryGetValue(name, out Option? option))
            {
                values.Add(new GivenValue(option.Key, text, new OptionSource.Environment(name)));
            }
            else if (OptionAliases.All.FirstOrDefault(alias => alias.Variable == name) is { } alias)
            {
                if (text.Length > 0 && !expanded.Contains(name))
                {
                    values.Add(new GivenValue(alias.Key, text, new OptionSource.Environment(name)));
                }
            }
            else
            {
                string hint = NearestName.Of(name, byName.Keys) is { } nearest ? $"; did you mean {nearest}?" : string.Empty;
                warnings.Add($"environment variable {name} is not an option of this server and is ignored{hint}");
            }
        }
    }

    /// <summary>Variables of the <c>goqueue</c> tool, which may have started this process.</summary>
    private static bool IsOfTheCommandLine(string name) =>
        name is "GOQUEUE_SERVER" or "GOQUEUE_SERVER_EXE" or "GOQUEUE_KEY_FILE" or "GOQUEUE_API_KEY" or "GOQUEUE_CONTEXT"
        || name.StartsWith("GOQUEUE_CLI_", StringComparison.Ordinal);

    /// <summary>
    /// Detects the service variables that Kubernetes injects. A service named <c>goqueue-http</c> produces several, including
    /// <c>GOQUEUE_HTTP_PORT=tcp://10.96.0.7:8080</c>, which collides with an option.
    /// </summary>
    private static bool IsOfAService(string name, string text) => ServiceAddress().IsMatch(text) || ServiceVariable().IsMatch(name);

    [GeneratedRegex("^(tcp|udp|sctp)://", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ServiceAddress();

    [GeneratedRegex(
        "_SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)$|_PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex ServiceVariable();
}
