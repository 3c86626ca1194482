using GoQueue.Broker.Delivery;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Lanes;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>What features above the log see of a partition that is led here.</summary>
internal sealed partial class PartitionLoop : ILeaderPartition
{
    private long endOfMessages; // as a leader: what lies behind it are state records

    public LeaderEpoch LeadingEpoch => Status.LeadingEpoch;

    public Offset HighWatermark => Status.ReadableEnd;

    public Offset StableEnd => Status.StableEnd;

    public Offset LogStart => Status.LogStart;

    public Offset LogEnd => Status.LogEnd;

    /// <summary>Some consumer group has a place here. Any thread; may be a moment old.</summary>
    public bool HasGroups => fold.State.Cursors.Count > 0;

    public LanePart Lanes => fold.State.Lanes;

    public async Task<Result<T>> InspectAsync<T>(Func<PartitionState, T> look)
    {
        Result<T> seen = new Error(ErrorCode.StorageFailure, $"partition {Partition} has stopped");
        await door.PostAsync(() =>
        {
            if (!HasEnded)
            {
                seen = look(fold.State);
            }
        });
        return seen;
    }

    public Task<bool> ProveLeadershipAsync(LeaderEpoch epoch) => replication.Proofs.AreNeeded ? replication.Proofs.AskAsync(Partition, epoch) : Task.FromResult(true);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(CancellationToken cancellationToken) => Reader.OffsetsAsync(cancellationToken);

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) => Reader.FetchAsync(request, cancellationToken);

    public ValueTask WaitForCommitAsync(Offset position, TimeSpan timeout, CancellationToken cancellationToken) =>
        Reader.WaitForCommitAsync(position, timeout, cancellationToken);

    /// <summary>Sleeps on when only state records came: with each acknowledgement every waiting poll would look for messages.</summary>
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

    /// <summary>Before the batch can be committed, so that nobody who waits for it sleeps on.</summary>
    private void NoteMessages(in RecordBatchHeader appended)
    {
        if (!appended.IsControl)
        {
            Interlocked.Exchange(ref endOfMessages, appended.NextOffset.Value);
        }
    }
}
