using System.Collections.Immutable;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Lanes;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Implements <c>ILeaderPartition</c> for the features built on the log.</summary>
internal sealed partial class PartitionLoop : ILeaderPartition
{
    private long endOfMessages; // on the leader, only state records follow this offset

    public LeaderEpoch LeadingEpoch => Status.LeadingEpoch;

    public Offset HighWatermark => Status.ReadableEnd;

    public Offset StableEnd => Status.StableEnd;

    public Offset LogStart => Status.LogStart;

    public Offset LogEnd => Status.LogEnd;

    /// <summary>Whether any consumer group has an offset here. Thread-safe; may be slightly stale.</summary>
    public bool HasGroups => fold.State.Cursors.Count > 0;

    public LanePart Lanes => fold.State.Lanes;

    public LeasedBatches Leased => Maintenance.Leased;

    public ImmutableSortedDictionary<GroupId, GroupCursor> PurgingCursors => fold.State.Cursors.Purging;

    public async Task<Result<T>> InspectAsync<T>(Func<PartitionState, T> look)
    {
        Result<T> seen = new Error(ErrorCode.StorageFailure, $"partition {Partition} has stopped");
        await inbox.PostAsync(() =>
        {
            if (!HasEnded)
            {
                seen = look(fold.State);
            }
        });
        return seen;
    }

    public Task<bool> ProveLeadershipAsync(LeaderEpoch epoch) =>
        replication.Proofs.AreNeeded ? replication.Proofs.ConfirmAsync(Partition, epoch) : Task.FromResult(true);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(CancellationToken cancellationToken) => Reader.OffsetsAsync(cancellationToken);

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        Reader.FetchAsync(request, cancellationToken);

    public ValueTask WaitForCommitAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken) =>
        Reader.WaitForCommitAsync(position, timeout, cancellationToken);

    /// <summary>Waits for messages, ignoring state records. Otherwise every acknowledgement would wake all waiting polls.</summary>
    public async ValueTask WaitForMessagesAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        for (TimeSpan left = timeout; ; left = timeout - time.GetElapsedTime(started))
        {
            await Reader.WaitForMessagesAsync(position, left, cancellationToken);
            Offset end = StableEnd;
            if (end <= position || position.Value < Interlocked.Read(ref endOfMessages) || cancellationToken.IsCancellationRequested)
            {
                return;
            }

            position = end;
        }
    }

    /// <summary>Records the end of the latest data batch. Call before the batch can commit, so that no waiter misses it.</summary>
    private void UpdateEndOfMessages(in RecordBatchHeader appended)
    {
        if (!appended.IsControl)
        {
            Interlocked.Exchange(ref endOfMessages, appended.NextOffset.Value);
        }
    }
}
