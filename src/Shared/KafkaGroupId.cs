using System.Security.Cryptography;

namespace GoQueue.Core;

/// <summary>
/// Chooses the group name for a Kafka group id, for the Kafka listener and the import (docs/reference/kafka.md, "Group ids").
/// </summary>
internal static class KafkaGroupId
{
    public const int MaxBodyLength = 2900;
    public const string SuffixMark = "~~";

    private const int MaxPlainLength = 249;

    /// <summary>The characters that remain of an overlong id. Each takes at most nine characters when escaped.</summary>
    private const int ShortenedLength = 256;

    /// <param name="qualify">Adds the client's tenant prefix to a name.</param>
    /// <param name="spellingOf">Returns the name of the existing group that matches when case is ignored, or null.</param>
    public static string NameOf(string id, Func<string, string> qualify, Func<string, string?> spellingOf)
    {
        string body =
            id.Length <= MaxBodyLength && Escape(id) is { Length: <= MaxBodyLength } whole
                ? whole
                : Escape($"{id[..ShortenedLength]}#{Hash(id)}");
        string name = qualify(body);
        string? existing = spellingOf(name);
        if (id.Length == 0 || existing == name)
        {
            return name;
        }

        string suffixed = name + SuffixOf(body);
        bool isUnusable = (name.Length > MaxPlainLength && !name.Contains('~', StringComparison.Ordinal)) || existing is not null;
        return isUnusable || spellingOf(suffixed) == suffixed ? suffixed : name;
    }

    public static string Escape(string id) =>
        id is "." or ".."
            ? id.Replace(".", "~2E", StringComparison.Ordinal)
            : Uri.EscapeDataString(id).Replace("~", "%7E", StringComparison.Ordinal).Replace('%', '~');

    public static string SuffixOf(string body) => SuffixMark + Hash(body)[..8];

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(text)));
}
