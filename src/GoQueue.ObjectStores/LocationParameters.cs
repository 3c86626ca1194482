using GoQueue.Core;

namespace GoQueue.ObjectStores;

/// <summary>Parses the parameters that give an S3 location its own region, endpoint and credentials.</summary>
public static class LocationParameters
{
    /// <summary>Applies a URL such as <c>s3://BUCKET/PREFIX?region=eu-west-1</c>. Errors repeat no value, which may be a secret.</summary>
    /// <param name="defaults">Supplies the settings that the URL omits.</param>
    public static Result<ObjectStoreOptions> Apply(ObjectStoreOptions defaults, string url)
    {
        if (!url.StartsWith("s3:", StringComparison.OrdinalIgnoreCase) || url.Split('?', 2) is not [string location, string query])
        {
            return defaults with { Url = url };
        }

        ObjectStoreOptions options = defaults with { Url = location };
        HashSet<string> names = new(StringComparer.Ordinal);
        foreach (string parameter in query.Split('&', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            string[] pair = parameter.Split('=', 2, StringSplitOptions.TrimEntries);
            string name = pair[0].Replace('_', '-').ToUpperInvariant();
            if (
                pair is not [_, { Length: > 0 } value]
                || names.Contains(name)
                || With(options, name, Uri.UnescapeDataString(value), names) is not { } next
            )
            {
                return new Error(
                    ErrorCode.InvalidConfiguration,
                    $"parameter {names.Count + 1} of a location is unknown, invalid or duplicated; the parameters are region=NAME, "
                        + "endpoint=URL, path-style=true|false, credentials-file=PATH and credential-chain=true|false"
                );
            }

            names.Add(name);
            options = next;
        }

        return options;
    }

    public static bool IsRegion(string text) =>
        text.Trim() is { Length: > 0 and < 64 } name && name.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-');

    /// <summary>A source of credentials in the URL replaces the default source. Returns null for an invalid parameter.</summary>
    private static ObjectStoreOptions? With(ObjectStoreOptions options, string name, string value, HashSet<string> earlier)
    {
        string? text = value.Equals("none", StringComparison.OrdinalIgnoreCase) ? null : value;
        return name switch
        {
            "REGION" when IsRegion(value) => options with { Region = value.Trim() },
            "ENDPOINT" => options with { Endpoint = text },
            "PATH-STYLE" when bool.TryParse(value, out bool isOn) => options with { UsesPathStyle = isOn },
            "CREDENTIALS-FILE" => options with
            {
                CredentialsFile = text,
                UsesCredentialChain = options.UsesCredentialChain && earlier.Contains("CREDENTIAL-CHAIN"),
            },
            "CREDENTIAL-CHAIN" when bool.TryParse(value, out bool isOn) => options with
            {
                UsesCredentialChain = isOn,
                CredentialsFile = isOn && !earlier.Contains("CREDENTIALS-FILE") ? null : options.CredentialsFile,
            },
            _ => null,
        };
    }
}
