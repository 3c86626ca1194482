using GoQueue.Core.Records;

namespace GoQueue.Cli.Produce;

/// <summary>Prepares the headers of a stored message for a restore or an import.</summary>
internal static class CopiedHeaders
{
    /// <summary>
    /// A stored TTL that is not in milliseconds has no effect, but a publish would convert or reject it. An additional header keeps
    /// such a TTL disabled in the copy.
    /// </summary>
    public static RecordHeader[] Of(IEnumerable<RecordHeader> stored)
    {
        RecordHeader[] headers = [.. WithoutUniqueness([.. stored])];
        int ttl = Array.FindLastIndex(headers, static header => header.Key == RecordTtl.HeaderName);
        return ttl < 0 || headers[ttl].ValueIsNull || TtlHeader.IsMillis(headers[ttl].Value.Span)
            ? headers
            : [.. headers, RecordHeader.OfText(RecordTtl.HeaderName, "-1")];
    }

    /// <summary>
    /// A unique publish would drop the later runs of an id, and fail in a topic without a job history. An additional header makes the copy
    /// an ordinary message. The original header stays, because the inbox distinguishes the runs by its token. The header of
    /// a job with replace is dropped.
    /// </summary>
    public static IReadOnlyList<RecordHeader> WithoutUniqueness(IReadOnlyList<RecordHeader> stored) =>
        stored.LastOrDefault(static header => header.Key == UniqueJob.HeaderName).Value.Span.Contains((byte)':')
            ?
            [
                .. stored.Where(static header => header.Key != UniqueJob.ReplaceHeaderName),
                RecordHeader.OfText(UniqueJob.HeaderName, "copy"),
            ]
            : stored;
}
