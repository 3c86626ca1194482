using System.Text.RegularExpressions;
using GoQueue.Cli.Failures;
using GoQueue.Platform;

namespace GoQueue.Cli.Import;

/// <summary>
/// Turns the properties of a Java or librdkafka client into the settings of the import's clients. No message contains a value.
/// </summary>
internal static partial class ClientProperties
{
    private const string HostCheck = "ssl.endpoint.identification.algorithm";

    /// <summary>Properties of an application that must not apply to the import, and Java properties that only tune TLS and SASL.</summary>
    private static readonly string[] Ignored =
    [
        "group.*",
        "transactional.id",
        "enable.idempotence",
        "partition.assignment.strategy",
        "auto.offset.reset",
        "enable.auto.commit",
        "isolation.level",
        "max.poll.*",
        "fetch.max.bytes",
        "ssl.client.auth",
        "sasl.enabled.mechanisms",
        "session.timeout.ms",
        "ssl.protocol",
        "ssl.enabled.protocols",
        "ssl.provider",
        "ssl.*manager.algorithm",
        "ssl.secure.random.*",
        "security.providers",
        "sasl.login.*",
        "sasl.client.callback.*",
        "sasl.kerberos.ticket.*",
        "sasl.oauthbearer.jwks.*",
        "sasl.oauthbearer.expected.*",
    ];

    /// <param name="say">Receives the names of the properties that have no effect.</param>
    public static Dictionary<string, string> Read(string text, string path, Action<string> say)
    {
        KafkaSource.LoadLibrary();
        Dictionary<string, string> settings = PropertiesFile.Parse(text, path);
        if (settings.FirstOrDefault(static one => IsSecurity(one.Key) && ConfigProvider().IsMatch(one.Value)).Key is { } indirect)
        {
            throw CommandFailure.Usage($"{indirect} in {path} refers to a config provider", "replace ${...} with its value");
        }

        if (settings.Remove("sasl.jaas.config", out string? jaas) && jaas.Length > 0)
        {
            JaasConfig.Apply(jaas, settings);
        }

        JavaKeyStores.Apply(settings);
        if (settings.GetValueOrDefault(HostCheck) is "" or "\"\"")
        {
            settings[HostCheck] = "none";
        }

        if (settings.ContainsKey("sasl.oauthbearer.token.endpoint.url"))
        {
            settings.TryAdd("sasl.oauthbearer.method", "oidc");
        }

        string[] unused = [.. settings.Where(one => !Applies(one.Key, one.Value, path)).Select(static one => one.Key)];
        foreach (string key in unused)
        {
            settings.Remove(key);
        }

        if (unused.Length > 0)
        {
            say(
                $"ignored properties in {path}: {string.Join(", ", unused.Select(static key => PropertyName().IsMatch(key) ? key : "(name hidden)"))}"
            );
        }

        return settings;
    }

    private static bool Applies(string key, string value, string path)
    {
        bool namesJavaCiphers = key == "ssl.cipher.suites" && value.StartsWith("TLS_", StringComparison.Ordinal);
        if (value.Length == 0 || namesJavaCiphers || KafkaSource.MatchesAny(key, Ignored))
        {
            return false;
        }

        bool? isValid = Librdkafka.Accepts(key, value);
        if (isValid != true && IsSecurity(key))
        {
            throw CommandFailure.Usage(
                $"invalid Kafka client settings: {key} in {path} {(isValid is null ? "is unknown" : "has an unsupported value")}",
                "check the spelling; docs/reference/kafka-import.md lists the supported client properties"
            );
        }

        return isValid == true;
    }

    private static bool IsSecurity(string key) => key.ToUpperInvariant().Split('.')[0] is "SSL" or "SASL" or "SECURITY";

    [GeneratedRegex(@"\$\{\w+:[^}]+\}", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex ConfigProvider();

    /// <summary>Any other key may be part of a secret that was wrapped onto a line of its own.</summary>
    [GeneratedRegex(@"^[a-z]+(?:\.[a-z]+)+$", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex PropertyName();
}
