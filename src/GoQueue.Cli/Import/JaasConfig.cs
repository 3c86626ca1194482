using System.Text.RegularExpressions;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Import;

/// <summary>Translates <c>sasl.jaas.config</c> into librdkafka settings.</summary>
internal static partial class JaasConfig
{
    private const string Extension = "extension_";

    public static void Apply(string text, Dictionary<string, string> settings)
    {
        if (Entry().Match(text) is not { Success: true } entry)
        {
            throw CommandFailure.Usage(
                "sasl.jaas.config is not one valid login module",
                "write MODULE required username=\"NAME\" password=\"PASSWORD\"; and end a line with \\ to continue it"
            );
        }

        Dictionary<string, string> options = new(StringComparer.Ordinal);
        foreach ((Capture name, Capture value) in entry.Groups["name"].Captures.Zip(entry.Groups["value"].Captures))
        {
            options[name.Value] = PropertiesFile.Unescape(value.Value);
        }

        string module = entry.Groups["module"].Value;
        (string Option, string Setting)[] names = module switch
        {
            "PlainLoginModule" or "ScramLoginModule" when options.GetValueOrDefault("tokenauth") != "true" =>
            [
                ("username", "sasl.username"),
                ("password", "sasl.password"),
            ],
            "OAuthBearerLoginModule" =>
            [
                ("clientId", "sasl.oauthbearer.client.id"),
                ("clientSecret", "sasl.oauthbearer.client.secret"),
                ("scope", "sasl.oauthbearer.scope"),
            ],
            "Krb5LoginModule" =>
            [
                ("keyTab", "sasl.kerberos.keytab"),
                ("principal", "sasl.kerberos.principal"),
                ("serviceName", "sasl.kerberos.service.name"),
            ],
            _ => throw CommandFailure.Usage(
                $"sasl.jaas.config uses {(options.ContainsKey("tokenauth") ? "a delegation token" : module)}, which the import does not support",
                "authenticate with PLAIN, SCRAM, OAUTHBEARER or a client certificate"
            ),
        };
        foreach ((string option, string setting) in names.Where(name => options.ContainsKey(name.Option)))
        {
            settings[setting] = options[option];
        }

        string[] extensions =
        [
            .. options
                .Where(static one => one.Key.StartsWith(Extension, StringComparison.Ordinal))
                .Select(static one => $"{one.Key[Extension.Length..]}={one.Value}"),
        ];
        if (extensions.Length > 0)
        {
            settings["sasl.oauthbearer.extensions"] = string.Join(',', extensions);
        }

        if (module == "PlainLoginModule" && !settings.ContainsKey("sasl.mechanisms"))
        {
            settings.TryAdd("sasl.mechanism", "PLAIN");
        }
    }

    [GeneratedRegex(
        """
            ^\s* (?:\w+\.)* (?<module>\w+) \s+ (?i:required|requisite|sufficient|optional)
            (?> \s* (?<name>[\w.-]+) \s*=\s* (?: "(?<value>(?:\\.|[^"\\])*)" | '(?<value>(?:\\.|[^'\\])*)' | (?<value>[^\s;"'\u2018-\u201f]+) ) )*
            [\s;]*$
            """,
        RegexOptions.IgnorePatternWhitespace,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex Entry();
}
