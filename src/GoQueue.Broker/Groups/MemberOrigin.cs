using System.Text;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>
/// Where a member runs and with which client, as the one text for people that the metadata keeps of it (<see cref="MemberImage.ClientHost"/>): <c>10.0.0.7 (librdkafka/2.8.0)</c>.
/// </summary>
internal static class MemberOrigin
{
    private const int MaxClientLength = 100;
    private const string Between = " (";

    /// <summary>What callers say of themselves, as far as it can be shown anywhere.</summary>
    /// <param name="client">Empty when it does not say.</param>
    public static string Join(string host, string client)
    {
        string where = host.Length <= MemberImage.MaxHostLength && Ascii.IsValid(host) ? host : "unknown";
        string what = string.Concat(client.Take(MaxClientLength).Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'));
        string both = $"{where}{Between}{what})";
        return what.Length > 0 && both.Length <= MemberImage.MaxHostLength ? both : where;
    }

    /// <summary>The client is null when it has not said what it is.</summary>
    public static (string Host, string? Client) Split(string origin) =>
        origin.IndexOf(Between, StringComparison.Ordinal) is >= 0 and int at && origin.EndsWith(')') ? (origin[..at], origin[(at + Between.Length)..^1]) : (origin, null);
}
