using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Lets a running leader commit its log before this replica applies the election of another leader (R11). Otherwise every write in flight
/// would end with an unknown outcome.
/// </summary>
/// <remarks>
/// <code>
/// replica                   action when the metadata names another leader        applies the election
/// the previous leader       rejects new writes with NotLeader, serves fetches    when its log is committed
/// a follower or successor   keeps fetching from the previous leader              when that leader rejects a fetch
/// </code>
/// The wait cannot affect safety, because it equals a late arrival of the metadata. The previous leader commits only what its whole ISR has
/// fetched, and the successor fetches nothing from it once it leads. A replica that does not wait only makes the others time out.
/// </remarks>
internal sealed class PlannedHandover(PartitionLoop loop, PartitionInbox inbox, TimeProvider time)
{
    private volatile bool isFetchRejected;
    private volatile TaskCompletionSource? rejection;

    /// <summary>Completes when the caller should apply the partition's new metadata, which it must then do.</summary>
    public Task WaitAsync(MetadataImage image, TopicImage topic, PartitionImage next, ReplicationOptions options) =>
        !IsDue(image, next) ? Task.CompletedTask
        : loop.Status.Role == ReplicaRole.Leader ? CommitLogAsync(PartitionViews.Of(image, topic, next), options)
        : FollowUntilRejectedAsync(options.HandoverTimeout);

    /// <summary>Records that this follower has sent a fetch. Thread-safe.</summary>
    public void FetchSent() => isFetchRejected = false;

    /// <summary>Records that the leader has rejected a fetch, or that the fetch has failed. Thread-safe.</summary>
    public void FetchRejected()
    {
        isFetchRejected = true;
        Interlocked.MemoryBarrier();
        rejection?.TrySetResult();
    }

    /// <summary>Returns whether the image takes the leadership from a broker that is still running and not fenced.</summary>
    private bool IsDue(MetadataImage image, PartitionImage next) =>
        loop.Status is { Role: not ReplicaRole.None, View: { Leader: { } previous } view }
        && next.Leader is { } successor
        && successor != previous
        && next.LeaderEpoch > view.LeaderEpoch
        && image.TryGetBroker(previous, out BrokerImage? broker)
        && !broker.IsFenced
        && broker.Epoch == view.Find(previous)?.BrokerEpoch;

    /// <summary>No event reports that the followers have left, so each wait lasts one tick.</summary>
    private async Task CommitLogAsync(PartitionView next, ReplicationOptions options)
    {
        long began = time.GetTimestamp();
        await inbox.PostAsync(() => loop.Synchronized.RejectWrites(next));
        Offset end = loop.LogEnd;
        while (
            loop.Status.Role == ReplicaRole.Leader && loop.HighWatermark < end && loop.Synchronized.CheckEnoughReplicas(loop.Now) is null
        )
        {
            TimeSpan left = options.HandoverTimeout - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return;
            }

            TimeSpan wait = left < options.TickInterval ? left : options.TickInterval;
            await loop.WaitForCommitAsync(new Offset(end.Value - 1), wait, CancellationToken.None);
        }
    }

    private async Task FollowUntilRejectedAsync(TimeSpan timeout)
    {
        TaskCompletionSource rejected = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rejection = rejected;
        Interlocked.MemoryBarrier();
        if (!isFetchRejected)
        {
            await rejected.CompletedAsync(timeout, time, CancellationToken.None);
        }

        rejection = null;
    }
}
