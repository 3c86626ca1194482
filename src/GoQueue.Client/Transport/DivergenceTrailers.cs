using System.Net.Http.Headers;
using GoQueue.Client.Consuming;

namespace GoQueue.Client.Transport;

/// <summary>Reads leader epoch information from a subscription's headers and trailers.</summary>
internal static class DivergenceTrailers
{
    /// <summary>Reads the divergence of a call that failed with LogTruncated; null if absent.</summary>
    public static Divergence? Read(HttpHeaders headers) =>
        long.TryParse(Value(headers, "goqueue-diverging-offset"), out long offset)
        && int.TryParse(Value(headers, "goqueue-diverging-epoch"), out int epoch)
            ? new Divergence(epoch, offset)
            : null;

    /// <summary>Reads the epoch of the record before the subscription's start offset; -1 if absent.</summary>
    public static int LastEpoch(HttpHeaders headers) => int.TryParse(Value(headers, "goqueue-last-epoch"), out int epoch) ? epoch : -1;

    /// <summary>Reads the topic ID; null if absent.</summary>
    public static string? TopicId(HttpHeaders headers) => Value(headers, "goqueue-topic-id");

    private static string? Value(HttpHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out HeaderStringValues values) ? values.ToString() : null;
}
