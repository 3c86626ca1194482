using System.Text.Json;
using GoQueue.Core;

namespace GoQueue.ObjectStores.S3;

/// <summary>
/// Parses an access key from an AWS credentials file, an environment file, or the JSON output of the AWS CLI. Errors never quote the file.
/// </summary>
internal static class CredentialsFile
{
    private const int MaxCharacters = 64 << 10;
    private const string DefaultProfile = "default";
    private const string Id = "aws_access_key_id";
    private const string Secret = "aws_secret_access_key";
    private const string Token = "aws_session_token";

    public static Result<AccessKey> Read(string path)
    {
        try
        {
            using StreamReader reader = new(path); // detects byte order marks
            char[] text = new char[MaxCharacters + 1];
            int length = reader.ReadBlock(text);
            return length > MaxCharacters
                ? Invalid($"the file has more than {MaxCharacters} characters")
                : Parse(new string(text, 0, length));
        }
        catch (JsonException failure)
        {
            return Invalid($"line {failure.LineNumber + 1} is not valid JSON");
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or FormatException or InvalidOperationException)
        {
            return Invalid(failure.Message);
        }

        Error Invalid(string reason) => new(ErrorCode.InvalidConfiguration, $"credentials file {path}: {reason}");
    }

    private static AccessKey Parse(string text)
    {
        if (text.Contains('\0'))
        {
            throw new FormatException("the file contains NUL characters; save it as UTF-8");
        }

        text = text.Replace("\uFEFF", string.Empty, StringComparison.Ordinal);
        bool isJson = Array.Exists(text.Split(['\r', '\n'], StringSplitOptions.TrimEntries), static line => line.StartsWith('{'));
        Entry[] entries =
        [
            .. (isJson ? JsonEntries(text) : LineEntries(text)).Where(static entry => entry is { Name: not null, Value.Length: > 0 }),
        ];
        if (entries.DistinctBy(static entry => entry.Profile).Skip(1).Any())
        {
            entries = Array.FindAll(entries, static entry => entry.Profile == DefaultProfile);
            if (entries.Length == 0)
            {
                throw new FormatException("the file has several profiles; rename the one to use to [default]");
            }
        }

        return new AccessKey(
            ValueOf(entries, Id) ?? throw Missing(Id),
            ValueOf(entries, Secret) ?? throw Missing(Secret),
            ValueOf(entries, Token)
        );
    }

    private static FormatException Missing(string name) => new($"{name} is missing; add the line '{name} = VALUE'");

    private static string? ValueOf(Entry[] entries, string name) =>
        entries.Where(entry => entry.Name == name).Select(static entry => entry.Value).Distinct().ToArray() switch
        {
            [] => null,
            [var value] when !value.AsSpan().ContainsAnyExceptInRange(' ', '~') => value,
            [_] => throw new FormatException($"{name} contains a character that is not printable ASCII, such as a typographic quote"),
            _ => throw new FormatException($"{name} has several different values"),
        };

    private static IEnumerable<Entry> JsonEntries(string text)
    {
        using JsonDocument json = JsonDocument.Parse(
            text,
            new JsonDocumentOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip }
        );
        JsonElement root = json.RootElement;
        bool isNested =
            (root.TryGetProperty("Credentials", out JsonElement nested) || root.TryGetProperty("AccessKey", out nested))
            && nested.ValueKind == JsonValueKind.Object;
        foreach (JsonProperty property in (isNested ? nested : root).EnumerateObject())
        {
            if (property.Value.ValueKind == JsonValueKind.String)
            {
                yield return new Entry(DefaultProfile, CanonicalName(property.Name), property.Value.ToString().Trim());
            }
        }
    }

    private static IEnumerable<Entry> LineEntries(string text)
    {
        string profile = DefaultProfile;
        foreach (string line in text.Split(['\r', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (line[0] == '[')
            {
                profile = WithoutWord(line[1..].Split(']')[0].Trim(), "profile");
                profile = profile.Equals(DefaultProfile, StringComparison.OrdinalIgnoreCase) ? DefaultProfile : profile;
            }
            else if (
                line.Split(['=', ':'], 2, StringSplitOptions.TrimEntries) is [var left, var right]
                && CanonicalName(WithoutWord(left, "export")) is { } name
            )
            {
                yield return new Entry(profile, name, Unquote(name, right));
            }
        }
    }

    private static string WithoutWord(string text, string word) =>
        text.Split((char[]?)null, 2, StringSplitOptions.TrimEntries) is [var first, var rest]
        && first.Equals(word, StringComparison.OrdinalIgnoreCase)
            ? rest
            : text;

    /// <summary>Removes quotes and a trailing comment.</summary>
    private static string Unquote(string name, string text)
    {
        string[] parts = text is ['"' or '\'', ..] ? text[1..].Split(text[0], 2) : (text + " ").Split((char[]?)null, 2);
        return parts.Length == 2 && parts[1].Trim() is [] or ['#' or ';', ..]
            ? parts[0]
            : throw new FormatException($"{name} has an unclosed quote, or a space outside quotes");
    }

    private static string? CanonicalName(string name) =>
        string.Concat(name.Where(static c => c is not ('_' or '-' or ' '))).ToUpperInvariant() switch
        {
            "AWSACCESSKEYID" or "ACCESSKEYID" or "ACCESSKEY" => Id,
            "AWSSECRETACCESSKEY" or "SECRETACCESSKEY" or "SECRETKEY" => Secret,
            "AWSSESSIONTOKEN" or "SESSIONTOKEN" or "AWSSECURITYTOKEN" or "SECURITYTOKEN" or "TOKEN" => Token,
            _ => null,
        };

    private sealed record Entry(string Profile, string? Name, string Value);
}
