using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Keeps a replica's state within the pools of the memory budget (docs/adr/0090). Used only on the partition loop.</summary>
internal sealed class PartitionMemory(PartitionLog log, PartitionFold fold, MemoryBudget budget, IMetadataLog metadata, TimeProvider time)
{
    /// <summary>A smaller file would save little more than its own description.</summary>
    private const int MinSealBytes = 4 << 10;

    /// <summary>With fewer ranges, the records that merge them would be a large part of the log.</summary>
    private const int MinMergeBytes = 3 << 10;

    private const int ProducerBytes = 200;
    private const int RangesPerRecord = 1000;

    /// <summary>A nearly empty index takes no share from the others.</summary>
    private const int IndexUnit = 1 << 10;

    private static readonly Error TooManyEntries = new(
        ErrorCode.Overloaded,
        "the node's memory for message ids and delayed messages is exhausted; finalize the upgrade, so that it can move them to disk"
    );

    private static readonly Error TooManyProducers = new(
        ErrorCode.Overloaded,
        "the node's memory for producers is exhausted; reuse producers, or retry after idle ones have expired"
    );

    private static readonly Error TooManyTransactions = new(
        ErrorCode.Overloaded,
        "the node's memory for transactions is exhausted; use smaller transactions, or let retention delete the aborted ones"
    );

    private long pending;
    private long cursors;
    private long producers;
    private long transactions;
    private long ranges;
    private long indexes;
    private bool isDiskFull; // The background work retries the write.

    /// <summary>Whether the leader must append <see cref="PartitionState.WriteSeal"/>.</summary>
    public bool IsSealDue =>
        fold.State.UnsealedBytes is > MinSealBytes and long bytes
        && (bytes > budget.Pending.FairShare || !budget.Pending.MayGrow(bytes))
        && metadata.Image.Level >= FeatureLevel.EarlySeals;

    /// <summary>Whether the leader must append <see cref="PartitionState.WriteMerge"/>.</summary>
    public bool IsMergeDue =>
        fold.State.RangeBytes is > MinMergeBytes and long bytes
        && !budget.Ranges.MayGrow(bytes)
        && metadata.Image.Level >= FeatureLevel.RangeMerges;

    /// <summary>Thread-safe.</summary>
    public QueryIndexes Queries { get; } = new(budget.Queries, time);

    public RecentAppends Appends { get; } = new(time);

    public bool AdmitsProducers => budget.Producers.MayGrow(producers);

    /// <summary>Reports the current sizes. If the pool is full, waits for the files of the sealed entries.</summary>
    public void Update()
    {
        PartitionState state = fold.State;
        isDiskFull &= state.HasUnwritten;
        if (state.HasUnwritten && !isDiskFull && budget.Pending.UsedBytes > budget.Pending.MaxBytes)
        {
            isDiskFull = !fold.TryWritePending();
        }

        // A partition keeps its share while it is empty after a seal.
        bool isInUse = state.MessageIds.WindowMillis > 0 || state.Schedule.Count > 0 || state.Jobs.IsOn;
        budget.Pending.Report(ref pending, state.UnsealedBytes + state.UnwrittenBytes + (isInUse ? 1 : 0));
        budget.Deliveries.Report(ref cursors, state.Cursors.UnsettledBytes);
        budget.Producers.Report(ref producers, (long)state.ProducerCount * ProducerBytes);
        budget.Producers.Report(ref transactions, state.Transactions.SizeBytes);
        budget.Ranges.Report(ref ranges, state.RangeBytes + state.Cursors.SettledBytes + (state.Cursors.Released.Offsets.RangeCount * 32L));
        budget.Indexes.Report(ref indexes, log.ActiveIndexBytes / IndexUnit * IndexUnit);
    }

    /// <summary>
    /// Returns the records that settle the retries which retention has deleted, if the pool is nearly full. No poll would free them in an
    /// abandoned group, or in an ordered group after a failover.
    /// </summary>
    public List<SharedBuffer> SettleDeletedRetries(Offset logStart, RetentionHolds holds, UnixMillis now)
    {
        List<SharedBuffer> records = [];
        if (budget.Deliveries.MayGrow(budget.Deliveries.UsedBytes))
        {
            return records;
        }

        foreach ((GroupId group, GroupCursor cursor) in fold.State.Cursors.All)
        {
            Offset end = holds.HeldBy(group) is [var held, ..] ? Offset.Min(logStart, held.First) : logStart;
            end = cursor.Leases.IsEmpty ? end : Offset.Min(end, cursor.Leases.Min.Message);
            IEnumerable<OffsetRange> deleted = cursor
                .Failures.TakeWhile(run => run.End <= end)
                .Select(static run => new OffsetRange(run.First, run.End));
            records.AddRange(
                deleted
                    .Chunk(RangesPerRecord)
                    .Select(ranges => CursorRecords.Settled(group, ranges, now, ends: fold.State.Jobs.IsOn ? [] : null))
            );
        }

        return records;
    }

    public void Release()
    {
        budget.Pending.Report(ref pending, 0);
        budget.Deliveries.Report(ref cursors, 0);
        budget.Producers.Report(ref producers, 0);
        budget.Producers.Report(ref transactions, 0);
        budget.Ranges.Report(ref ranges, 0);
        budget.Indexes.Report(ref indexes, 0);
        Queries.Close();
    }

    /// <summary>Returns null if there is memory for the state that a batch of messages adds.</summary>
    public Error? Admit(PublishOperation operation)
    {
        RecordBatchHeader header = new(operation.Batch.Span);
        if (!header.ProducerId.IsNone && !AdmitsProducers && !fold.State.HasProducer(header.ProducerId))
        {
            budget.OnStateShortage?.Invoke();
            return TooManyProducers;
        }

        if (header.IsTransactional && !budget.Producers.MayGrow(transactions))
        {
            budget.OnStateShortage?.Invoke();
            return TooManyTransactions;
        }

        bool addsEntries = header.IsControl || operation.Ids is { HasAny: true };
        if (addsEntries && budget.Pending.UsedBytes / 2 > budget.Pending.MaxBytes && metadata.Image.Level < FeatureLevel.EarlySeals)
        {
            budget.OnStateShortage?.Invoke();
            return TooManyEntries;
        }

        return null;
    }
}
