using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Visibility;

/// <summary>
/// The messages that one poll ends instead of leasing, because their TTL has expired. They use no permit and no attempt. The same scan
/// finds the messages that have their own attempt limit. Batches with neither header are not decoded.
/// </summary>
internal sealed class DroppedMessages(UnixMillis now)
{
    private HashSet<Offset>? scanned; // base offsets of the batches that may have a TTL
    private HashSet<Offset>? expired;
    private Dictionary<Offset, int>? limits;

    public List<MessageRun> Expired { get; } = [];

    /// <summary>The dead letters of the messages that have no attempt left; null if there are none.</summary>
    public List<PendingChange>? Exhausted { get; private set; }

    public int Count { get; private set; }

    /// <summary>Messages with this timestamp or an earlier one count as expired; null for none.</summary>
    public UnixMillis? ExpiredUpTo { get; init; }

    /// <summary>Finds the expired messages in the batches that overlap a range.</summary>
    public void Scan(ReadOnlySpan<byte> batches, Offset from, Offset upTo)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            if (header.BaseOffset >= upTo)
            {
                return;
            }

            if (
                header.NextOffset <= from
                || scanned?.Contains(header.BaseOffset) is true
                || header.IsControl
                || !(header.MaxTimestamp <= ExpiredUpTo || MayHaveTtlOrLimit(batch))
            )
            {
                continue;
            }

            (scanned ??= []).Add(header.BaseOffset);

            // Corruption is reported later, when the batch is decoded for the consumer.
            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                Check(record);
            }
        }
    }

    /// <summary>Like <see cref="Scan"/>, for a record that is already decoded.</summary>
    public void Check(in Record record)
    {
        if (RecordTtl.IsExpired(record, now) || record.Timestamp <= ExpiredUpTo)
        {
            (expired ??= []).Add(record.Offset);
        }

        if (AttemptLimit.Of(record) is > 0 and int limit)
        {
            (limits ??= [])[record.Offset] = limit;
        }
    }

    /// <summary>Returns the longest prefix of scanned messages that have the same attempt limit, with that limit.</summary>
    public MessageRun WithLimit(in MessageRun run)
    {
        if (limits is null)
        {
            return run;
        }

        int limit = limits.GetValueOrDefault(run.First);
        int count = 1;
        while (count < run.Count && limits.GetValueOrDefault(run.First + count) == limit)
        {
            count++;
        }

        return new MessageRun(run.First, count, run.History with { Limit = limit });
    }

    /// <summary>Visiting the headers of large records is faster than searching their payloads for the header names.</summary>
    private static bool MayHaveTtlOrLimit(ReadOnlySpan<byte> batch)
    {
        const int LargeRecordBytes = 256;
        RecordBatchHeader header = new(batch);
        if (header.Compression != CompressionCodec.None || batch.Length / LargeRecordBytes < header.RecordCount)
        {
            return RecordTtl.MayBeIn(batch) || AttemptLimit.MayBeIn(batch);
        }

        using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
        foreach (Record record in records)
        {
            if (RecordTtl.TryGet(record, out _) || AttemptLimit.Of(record) > 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns whether a scanned message must be dropped.</summary>
    public bool Includes(Offset message) => expired?.Contains(message) is true;

    /// <summary>Returns the longest prefix of scanned messages that are all leased, or all dropped.</summary>
    public MessageRun PrefixOf(in MessageRun run)
    {
        int count = expired is null ? run.Count : 1;
        while (count < run.Count && Includes(run.First + count) == Includes(run.First))
        {
            count++;
        }

        return run with
        {
            Count = count,
        };
    }

    public void Add(in MessageRun run)
    {
        if (Expired is [.., var last] && last.End == run.First && last.History == run.History)
        {
            Expired[^1] = last with { Count = last.Count + run.Count };
        }
        else
        {
            Expired.Add(run);
        }

        Count += run.Count;
    }

    public void Add(PendingChange exhausted)
    {
        (Exhausted ??= []).Add(exhausted);
        Count += exhausted.Messages;
    }
}
