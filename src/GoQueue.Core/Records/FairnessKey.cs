namespace GoQueue.Core.Records;

/// <summary>
/// The header <c>goqueue-fairness-key</c>, which identifies a message's owner. Queues divide deliveries fairly among its values, so that
/// one customer with many messages does not delay the others.
/// </summary>
public static class FairnessKey
{
    /// <summary>Name of the header.</summary>
    public const string HeaderName = "goqueue-fairness-key";

    /// <summary>The hash for messages without a fairness key, which together count as one more key.</summary>
    public const uint None = 0;

    /// <summary>Returns the hash of the record's fairness key. Keys with the same hash share one portion of the deliveries.</summary>
    public static uint Of(in Record record) =>
        record.Headers.Count > 0
        && record.Headers.TryGetLast("goqueue-fairness-key"u8, out RecordHeaderView header)
        && header.Value.Length > 0
            ? Math.Max(1, Murmur3.Hash(header.Value))
            : None;

    internal static bool IsAmong(ReadOnlySpan<RecordHeader> headers)
    {
        foreach (ref readonly RecordHeader header in headers)
        {
            if (header.Key == HeaderName)
            {
                return true;
            }
        }

        return false;
    }
}
