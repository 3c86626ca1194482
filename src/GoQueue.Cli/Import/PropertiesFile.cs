using System.Text.RegularExpressions;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Import;

/// <summary>Parses Java's properties format. Error messages never quote the file, because it contains passwords.</summary>
internal static partial class PropertiesFile
{
    public static Dictionary<string, string> Parse(string text, string path)
    {
        // In a file for librdkafka, a backslash in a password or a Windows path is an ordinary character.
        bool hasEscapes = text.Contains("sasl.jaas.config", StringComparison.Ordinal) || !LibrdkafkaKey().IsMatch(text);
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        string[] lines = text.Split(["\r\n", "\r", "\n"], StringSplitOptions.None);
        for (int i = 0; i < lines.Length; i++)
        {
            int number = i + 1;
            string line = lines[i].Trim();
            if (line.Length == 0 || line[0] is '#' or '!')
            {
                continue;
            }

            while (hasEscapes && (line.Length - line.TrimEnd('\\').Length) % 2 == 1)
            {
                line = line[..^1] + (++i < lines.Length ? lines[i].Trim() : null);
            }

            if (Property().Match(line) is not { Success: true } property)
            {
                throw CommandFailure.Usage(
                    $"line {number} of {path} is not a valid setting",
                    "write key=value on each line, for example security.protocol=SASL_SSL, and end a line with \\ to continue it"
                );
            }

            string value = property.Groups["value"].Value;
            properties[property.Groups["key"].Value] = hasEscapes ? Unescape(value) : value;
        }

        return properties;
    }

    public static string Unescape(string text) =>
        Escape()
            .Replace(text, static escape => escape.Value[1..] switch
                {
                    "n" => "\n",
                    "r" => "\r",
                    "t" => "\t",
                    "f" => "\f",
                    { Length: 5 } code => $"{(char)Convert.ToUInt16(code[1..], 16)}",
                    string other => other,
                });

    [GeneratedRegex(@"^(?<key>[\w.-]+)(?:\s*[=:]\s*|\s+)(?<value>.*)$", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Property();

    [GeneratedRegex(@"\\(?:u[0-9a-fA-F]{4}|.)", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Escape();

    [GeneratedRegex(
        @"^[ \t]*(?:sasl\.(?:password|mechanisms|kerberos\.keytab|oauthbearer\.method)|ssl\.(?:ca|key)\.location)\b",
        RegexOptions.Multiline,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex LibrdkafkaKey();
}
