using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Visibility;

/// <summary>
/// The messages that one poll ends instead of leasing: those whose TTL has expired, and those that retention waits for. They use no permit
/// and no attempt. The same scan finds the messages that have their own attempt limit. Batches with neither header are not
/// decoded.
/// </summary>
/// <param name="retriesBelow">Failed messages below this offset are dropped.</param>
/// <param name="overdueBelow">The other messages below this offset are dropped.</param>
internal sealed class DroppedMessages(UnixMillis now, Offset retriesBelow, Offset overdueBelow)
{
    private HashSet<Offset>? scanned; // base offsets of the batches that may have a TTL
    private HashSet<Offset>? expired;
    private Dictionary<Offset, int>? limits;

    public List<MessageRun> Expired { get; } = [];

    public List<MessageRun> Retired { get; } = [];

    /// <summary>The messages that are lost to retention; null if there are none.</summary>
    public List<MessageRun>? Overdue { get; private set; }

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
    public bool Includes(Offset message, in DeliveryAttempts attempts) => IsExpired(message) || message < DroppedBelow(attempts);

    /// <summary>Returns whether a scanned message must be dead-lettered, because retention ends before its next attempt.</summary>
    public bool Retires(Offset message, in DeliveryAttempts attempts) =>
        attempts.IsDeferred && !IsExpired(message) && message < DroppedBelow(attempts);

    /// <summary>Returns the longest prefix of scanned messages that are all leased, or all dropped for the same reason.</summary>
    public MessageRun PrefixOf(in MessageRun run)
    {
        Offset below = DroppedBelow(run.History);
        int count = run.First < below ? (int)Math.Min(run.Count, below - run.First) : run.Count;
        if (expired is not null)
        {
            bool isExpired = IsExpired(run.First);
            int same = 1;
            while (same < count && IsExpired(run.First + same) == isExpired)
            {
                same++;
            }

            count = same;
        }

        return run with
        {
            Count = count,
        };
    }

    /// <summary>Takes over messages that are dropped for the same reason.</summary>
    public void Add(in MessageRun run)
    {
        List<MessageRun> runs =
            IsExpired(run.First) ? Expired
            : run.History.IsDeferred ? Retired
            : Overdue ??= [];

        // A message whose dead letter fails is retried as usual.
        DeliveryAttempts history = run.History with { IsRetired = false };
        if (runs is [.., var last] && last.End == run.First && last.History == history)
        {
            runs[^1] = last with { Count = last.Count + run.Count };
        }
        else
        {
            runs.Add(run with { History = history });
        }

        Count += run.Count;
    }

    public void Add(PendingChange exhausted)
    {
        (Exhausted ??= []).Add(exhausted);
        Count += exhausted.Messages;
    }

    private Offset DroppedBelow(in DeliveryAttempts attempts) =>
        attempts.IsRetired ? DeliveryState.NeverReached
        : attempts.IsDeferred ? retriesBelow
        : overdueBelow;

    private bool IsExpired(Offset message) => expired?.Contains(message) is true;
}
