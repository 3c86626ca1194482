using GoQueue.Broker.Cursors;
using GoQueue.Broker.Retention;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Filters;
using GoQueue.Metadata.Tenants;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Finds the state of one group's messages that are due for deletion. It reads them to find those that the group would not receive. It stops
/// when its budget is used, because it blocks the partition loop.
/// </summary>
internal sealed class ExpiringBacklog(PartitionLog log, TopicReaders readers, GroupImage group, RetentionRole role)
{
    public const int MaxBytes = 4 << 20;

    private const int ReadBytes = 256 << 10;

    /// <summary>Bounds the records of one pass.</summary>
    private const int MaxRuns = 4000;

    /// <summary>Bounds the messages that wait for the dead-letter topic.</summary>
    private const int MaxRejections = 10_000;

    private readonly GroupFilter? filter = group.Settings?.Filter is { } text ? GroupFilter.Parse(text).Value : null;
    private readonly OffsetSet hidden = new();
    private readonly OffsetSet expired = new();
    private Offset examined = Offset.Zero;
    private bool hasUnwanted;

    /// <summary>The bytes that may still be read.</summary>
    public long Budget { get; set; } = MaxBytes;

    /// <summary>Whether the examination stops at the end of the budget. Otherwise the unread messages count as wanted.</summary>
    public bool ReadsAll { get; set; } = role.HasFlag(RetentionRole.KeepsExpired);

    /// <summary>None if the group receives expired messages.</summary>
    public required UnixMillis ExpiryTime { get; init; }

    public required OffsetSet Held { get; init; }

    public required OffsetSet Revoked { get; init; }

    /// <summary>Batches from the object store, which the partition loop cannot read.</summary>
    public (OffsetRange Range, byte[] Batches) Evicted { get; init; }

    public GroupInputs Examine(PartitionState state, GroupCursor cursor, OffsetRange due)
    {
        GroupBacklog backlog = new(state, cursor);
        List<DueMessages> runs = [];
        long rejections = 0;
        int changes = 0;
        Offset next = backlog.First(due.First, due.End);
        while (next < due.End && changes < MaxRuns && rejections < MaxRejections && FindRun(cursor, due with { First = next }) is { } run)
        {
            bool isRejected = run.State == DueState.Rejected || RetentionPlan.FateOf(run.State, role) == Fate.Reject;
            long count = isRejected ? Math.Min(run.Range.Count, MaxRejections - rejections) : run.Range.Count;
            rejections += isRejected ? count : 0;
            changes += run.State is DueState.Held or DueState.Rejected ? 0 : 1;
            runs.Add(run with { Range = new(next, next + count) });
            next = backlog.First(next + count, due.End);
        }

        return new GroupInputs(group.Id, role, runs, next);
    }

    /// <summary>Returns the longest prefix of one state, or null if a later pass must read it.</summary>
    private DueMessages? FindRun(GroupCursor cursor, OffsetRange range)
    {
        Offset end = Offset.Min(range.End, cursor.NextBoundary(range.First));
        FailedMessages? failure = cursor.FailureOf(range.First);
        DueState? state =
            failure is { Failures: >= FailedMessages.RejectionFlag } ? DueState.Rejected
            : IsIn(Held) || failure is { Kind: FailureKind.Cancelled } ? DueState.Held
            : IsIn(Revoked) ? DueState.Revoked
            : range.First >= examined && !TryRead(range) ? null
            : IsIn(hidden) ? DueState.Hidden
            : IsIn(expired) ? DueState.Expired
            : failure is null ? DueState.Waiting
            : DueState.Failed;
        if (range.First < examined)
        {
            end = Offset.Min(end, examined);
        }

        return state is { } known ? new DueMessages(range with { End = end }, known, failure?.Failures ?? 0) : null;

        bool IsIn(OffsetSet set)
        {
            bool isIn = set.Contains(range.First, out Offset bound);
            end = Offset.Min(end, bound);
            return isIn;
        }
    }

    /// <summary>Unread messages count as wanted, unless their TTL needs a dead letter. An unreadable range cannot stop retention.</summary>
    private bool TryRead(OffsetRange range)
    {
        bool isEvicted = range.First < log.StartOffset;
        if (!ReadsAll && (isEvicted || (Budget <= 0 && !hasUnwanted)))
        {
            examined = isEvicted ? log.StartOffset : range.End;
            return true;
        }

        if (Budget <= 0 || (isEvicted && !(Evicted.Range.First <= range.First && range.First < Evicted.Range.End)))
        {
            return false;
        }

        examined = range.First;
        if (isEvicted)
        {
            Read(Evicted.Batches);
        }
        else
        {
            foreach (BufferSlice slice in log.Read(range.First, log.EndOffset, ReadBytes).Slices)
            {
                Read(slice.Span);
                slice.Buffer.Release();
            }
        }

        if (examined == range.First)
        {
            examined = range.End;
        }

        return true;
    }

    private void Read(ReadOnlySpan<byte> batches)
    {
        Budget -= batches.Length;
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            Pass(header.BaseOffset, hidden);
            bool isForOthers =
                !header.IsControl
                && TargetedBatch.GroupOf(batch) is { } target
                && readers.RecipientOf(target) != TenantName.Unqualified(group.Name);
            GroupFilter? applied = header.IsControl ? null : GroupFilter.ForBatch(batch, filter);
            if (
                !header.IsControl
                && !isForOthers
                && (applied is not null || header.RecordCount <= header.LastOffsetDelta || RecordTtl.MayBeIn(batch))
            )
            {
                using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
                foreach (Record record in reader)
                {
                    Pass(record.Offset, hidden);
                    bool isExpired = !ExpiryTime.IsNone && RecordTtl.IsExpired(record, ExpiryTime);
                    Pass(
                        record.Offset.Next,
                        applied?.Matches(record, header.Lane) is false ? hidden
                            : isExpired ? expired
                            : null
                    );
                }

                Pass(header.NextOffset, error is null ? hidden : null);
            }

            Pass(header.NextOffset, isForOthers ? hidden : null);
        }
    }

    /// <summary>Adds the offsets up to an end to a set, or to none if the group would receive their messages.</summary>
    private void Pass(Offset end, OffsetSet? unwanted)
    {
        unwanted?.Add(examined, end);
        hasUnwanted |= unwanted is not null && examined < end;
        examined = Offset.Max(examined, end);
    }
}
