namespace GoQueue.Client.Transport;

/// <summary>
/// A configured address at which the node must forward streams to the partition leaders (ADR 0082). The mark is part of the URI, so that
/// forwarded and direct calls never share a connection.
/// </summary>
internal static class ForwardingAddress
{
    public const string HeaderName = "goqueue-forward";

    private const string Query = "?forward";

    public static Uri Of(Uri address) => new(address, Query);

    public static bool Matches(Uri address) => address.Query == Query;
}
