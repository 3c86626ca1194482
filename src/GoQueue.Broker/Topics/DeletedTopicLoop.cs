using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <summary>
/// Permanently removes deleted topics. The controller removes them when their retention expires. A node with a full disk removes the oldest
/// one early, because new publishes take priority.
/// </summary>
internal sealed class DeletedTopicLoop(NodeId self, BrokerEnvironment environment, PartitionTable partitions, IMetadataLog metadata)
{
    /// <summary>The free space below which the disk counts as full. Logs grow in 16 MiB steps, so writes are then about to fail.</summary>
    public const long FullBelowBytes = 64L << 20;

    /// <summary>After this many other metadata changes, and after any failure, the next pass tries again.</summary>
    private const int MaxConflicts = 20;

    private static readonly TimeSpan interval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(interval, environment.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                DeletedTopics deleted = metadata.Image.DeletedTopics;
                if (deleted.Count > 0)
                {
                    await RemoveOverdueAsync(deleted, cancellationToken);
                    await FreeDiskSpaceAsync(deleted, cancellationToken);
                }
            }
        }
        catch (Exception end)
            when (end is OperationCanceledException or ObjectDisposedException && cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private async Task RemoveOverdueAsync(DeletedTopics deleted, CancellationToken cancellationToken)
    {
        if (environment.Quorum is { Status.IsLeader: false })
        {
            return;
        }

        UnixMillis now = environment.ExpiryTime;
        foreach (DeletedTopic due in deleted.All.Where(topic => topic.KeptUntil <= now))
        {
            await RemoveAsync(due, cancellationToken);
        }
    }

    private async Task FreeDiskSpaceAsync(DeletedTopics deleted, CancellationToken cancellationToken)
    {
        if (
            deleted.All.Where(topic => topic.Topic.Hosts.Contains(self)).MinBy(static topic => topic.Version) is { } oldest
            && partitions.KeptSizes.Values.Sum() > 0
            && (environment.Disk.IsFull || partitions.AvailableBytes < FullBelowBytes)
        )
        {
            Log.TopicMakesRoom(environment.Logger, oldest.Name, oldest.Topic.Id, oldest.KeptUntil);
            await RemoveAsync(oldest, cancellationToken);
        }
    }

    /// <summary>The command would also erase a topic that has been restored meanwhile, so it depends on the image version.</summary>
    private async Task RemoveAsync(DeletedTopic topic, CancellationToken cancellationToken)
    {
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            MetadataImage image = metadata.Image;
            if (!image.DeletedTopics.TryGet(topic.Topic.Id, out DeletedTopic? current) || current.Version != topic.Version)
            {
                return;
            }

            DeleteTopicCommand command = new(topic.Topic.Id)
            {
                BasedOn = image.Level >= FeatureLevel.Administration ? image.Version : null,
            };
            Result<MetadataOutcome> result = await metadata.ProposeAsync(command, cancellationToken);
            if (!result.IsOk || result.Value.Error?.Code != ErrorCode.PreconditionFailed)
            {
                return;
            }
        }
    }
}
