using GoQueue.Core.Records;

namespace GoQueue.Broker.Operations;

/// <summary>Returns the bytes that determine the partition of a message, unless its producer names a partition.</summary>
internal static class RoutingKeys
{
    /// <summary>Returns the key, or else the message id.</summary>
    public static ReadOnlySpan<byte> Of(in Record record) =>
        record.KeyIsNull && RecordId.TryGet(record, out ReadOnlySpan<byte> id) ? id : record.Key;

    /// <summary>Returns the message id of a unique schedule's message, or null.</summary>
    public static byte[]? IdOfUnique(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        foreach (Record record in reader)
        {
            return UniqueJob.IsInSchedule(batch) && RecordId.TryGet(record, out ReadOnlySpan<byte> id) ? id.ToArray() : null;
        }

        return null;
    }

    /// <summary>Returns whether a delayed message has the partition that it would have without its schedule key.</summary>
    public static bool IsRoutedAsIfDue(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        foreach (Record record in reader)
        {
            return Of(record).SequenceEqual(OfDelayed(batch));
        }

        return true;
    }

    /// <summary>Returns the key, the schedule key or the message id of a valid single-message batch, in that order.</summary>
    public static byte[] OfDelayed(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            return record.KeyIsNull && DelayHeaders.ScheduleKeyOf(batch) is { Length: > 0 } scheduleKey
                ? scheduleKey
                : Of(record).ToArray();
        }

        return [];
    }
}
