using System.Net.Http.Headers;

namespace GoQueue.Client.Transport;

/// <summary>A partition's current leader, as reported by a node that is not the leader.</summary>
/// <param name="Endpoint"><c>host:port</c>; empty when that node does not know it.</param>
internal sealed record LeaderHint(string Node, string Endpoint, int Epoch)
{
    /// <summary>Reads the hint from a rejected call's headers or trailers; null if absent.</summary>
    public static LeaderHint? Read(HttpHeaders headers) =>
        Value(headers, "goqueue-leader") is { Length: > 0 } node && int.TryParse(Value(headers, "goqueue-leader-epoch"), out int epoch)
            ? new LeaderHint(node, Value(headers, "goqueue-leader-endpoint") ?? "", epoch)
            : null;

    private static string? Value(HttpHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out HeaderStringValues values) ? values.ToString() : null;
}
