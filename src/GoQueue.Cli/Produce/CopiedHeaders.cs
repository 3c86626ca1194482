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
        RecordHeader[] headers = [.. stored];
        int ttl = Array.FindLastIndex(headers, static header => header.Key == RecordTtl.HeaderName);
        return ttl < 0 || headers[ttl].ValueIsNull || TtlHeader.IsMillis(headers[ttl].Value.Span)
            ? headers
            : [.. headers, RecordHeader.OfText(RecordTtl.HeaderName, "-1")];
    }
}
