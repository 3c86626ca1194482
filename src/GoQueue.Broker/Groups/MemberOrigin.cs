using System.Text;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>
/// Encodes a member's host and client software as the single display string stored in <see cref="MemberImage.ClientHost"/>, for example
/// <c>10.0.0.7 (librdkafka/2.8.0)</c>.
/// </summary>
internal static class MemberOrigin
{
    private const int MaxClientLength = 100;
    private const string Between = " (";

    /// <summary>Sanitizes and combines the host and client name.</summary>
    /// <param name="client">Empty if not reported.</param>
    public static string Join(string host, string client)
    {
        string where = host.Length <= MemberImage.MaxHostLength && Ascii.IsValid(host) ? host : "unknown";
        string what = string.Concat(client.Take(MaxClientLength).Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'));
        string both = $"{where}{Between}{what})";
        return what.Length > 0 && both.Length <= MemberImage.MaxHostLength ? both : where;
    }

    /// <summary>Splits the string into host and client. The client is null if it was not reported.</summary>
    public static (string Host, string? Client) Split(string origin) =>
        origin.IndexOf(Between, StringComparison.Ordinal) is >= 0 and int at && origin.EndsWith(')')
            ? (origin[..at], origin[(at + Between.Length)..^1])
            : (origin, null);
}
