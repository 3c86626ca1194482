using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>
/// Records split offsets after partitions are added. Each parent's leader commits the offset at which the messages of its moved keys end.
/// The new partition can then accept messages, and order-preserving consumers know when to start it (Z2, ADR 0020).
/// </summary>
/// <remarks>Keeps no durable state. A new leader starts over from the unfinished splits in the metadata.</remarks>
internal sealed class SplitEnds(BrokerEnvironment environment, PartitionTable partitions, IMetadataLog metadata)
{
    /// <summary>The retry interval for unfinished splits.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long publishes wait for a leaderless parent before failing. Matches the wait for a partition's own leader.</summary>
    private static readonly TimeSpan ParentTimeout = TimeSpan.FromSeconds(5);

    private readonly SortedSet<TopicId> splitting = [];
    private readonly Dictionary<TopicPartition, Parent> parents = [];
    private long seen;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        long known = 0;
        try
        {
            while (true)
            {
                MetadataImage image = metadata.Image;
                Follow(image);
                bool isLeft = splitting.Count > 0 && await EndAllAsync(image, cancellationToken);
                known = await WaitForChangeAsync(Math.Max(known, image.Version), isLeft, cancellationToken);
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // Shutting down.
        }
    }

    private void Follow(MetadataImage image)
    {
        foreach (TopicImage topic in seen == 0 ? image.Topics : image.TopicsChangedSince(seen))
        {
            if (topic.Partitions[^1].Origin is not null && topic.Partitions.Any(IsWaiting))
            {
                splitting.Add(topic.Id);
            }
            else
            {
                splitting.Remove(topic.Id);
            }
        }

        splitting.RemoveWhere(topic => !image.TryGetTopic(topic, out _));
        seen = image.Version;
        foreach (TopicPartition parent in parents.Keys.Where(parent => !splitting.Contains(parent.Topic)).ToArray())
        {
            parents.Remove(parent);
        }
    }

    /// <summary>Tries to finish the splits of locally led partitions. Returns true if any remain.</summary>
    private async Task<bool> EndAllAsync(MetadataImage image, CancellationToken cancellationToken)
    {
        // from here on, parents reject publishes with stale routing
        await partitions.ReachedAsync(image.Version).UnlessCancelledAsync(cancellationToken);
        bool isLeft = false;
        foreach (TopicId id in splitting)
        {
            TopicImage topic = image.TryGetTopic(id, out TopicImage? known)
                ? known
                : throw new InvariantViolationException("deleted topics are not followed");
            PartitionImage[] waiting = [.. topic.Partitions.Where(IsWaiting)];
            foreach (PartitionIndex parent in waiting.Select(static partition => partition.Origin!.Value.Parent).Distinct())
            {
                isLeft |= !await TryEndAsync(new TopicPartition(id, parent), topic.Partitions.Count, cancellationToken);
            }

            foreach (TopicPartition added in topic.Partitions.Select(partition => new TopicPartition(id, partition.Index)))
            {
                if (
                    partitions.TryGet(added, out PartitionLoop? loop, out _)
                    && loop.Options.AwaitsParent
                    && loop.LeadingEpoch != LeaderEpoch.None
                )
                {
                    loop.RejectEarly(ParentTimeout - environment.Outages.DurationOf(image, added));
                    isLeft = true;
                }
            }
        }

        return isLeft;
    }

    /// <summary>
    /// Proposes a parent's split offset. Returns false if the log or the proposal is not committed yet and a retry is needed.
    /// </summary>
    private async Task<bool> TryEndAsync(TopicPartition id, int count, CancellationToken cancellationToken)
    {
        if (!partitions.TryGet(id, out PartitionLoop? loop, out _) || loop.LeadingEpoch is var epoch && epoch == LeaderEpoch.None)
        {
            parents.Remove(id);
            return true;
        }

        if (!parents.TryGetValue(id, out Parent parent) || parent.Epoch != epoch || parent.Partitions != count)
        {
            parents[id] = parent = new Parent(epoch, loop.LogEnd, count);
        }

        if (loop.HighWatermark < parent.End)
        {
            await loop.WaitForCommitAsync(new Offset(parent.End.Value - 1), Interval, cancellationToken);
        }

        return loop.HighWatermark >= parent.End
            && loop.Synchronized.HaveSuccessorsTruncated()
            && (await metadata.ProposeAsync(new EndSplitCommand(id, epoch, parent.End, count), cancellationToken)).IsOk;
    }

    /// <summary>Waits for a metadata change or the retry interval, and returns the latest version seen.</summary>
    private async Task<long> WaitForChangeAsync(long version, bool isLeft, CancellationToken cancellationToken)
    {
        using CancellationTokenSource timeout = new(isLeft ? Interval : Timeout.InfiniteTimeSpan, environment.Time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return (await metadata.WaitForChangeAsync(version, either.Token)).Version;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return version; // time to retry
        }
    }

    private static bool IsWaiting(PartitionImage partition) => partition.Origin is { End.IsNone: true };

    /// <param name="End">The split offset. No moved key has a message at or after it.</param>
    /// <param name="Partitions">The topic's partition count.</param>
    private readonly record struct Parent(LeaderEpoch Epoch, Offset End, int Partitions);
}
