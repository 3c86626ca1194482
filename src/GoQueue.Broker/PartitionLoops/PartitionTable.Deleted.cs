using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using static GoQueue.Broker.PartitionLoops.PartitionDirectories;

namespace GoQueue.Broker.PartitionLoops;

/// <content>Topics that were deleted and can be restored: their partitions are closed, and their files stay as they are.</content>
internal sealed partial class PartitionTable
{
    private readonly ConcurrentDictionary<TopicPartition, long> kept = new(); // bytes

    /// <summary>The local disk usage of restorable deleted topics, in bytes.</summary>
    public IReadOnlyDictionary<TopicPartition, long> KeptSizes => kept;

    /// <summary>Free disk space in bytes.</summary>
    public long AvailableBytes => directory.AvailableBytes;

    /// <summary>Closes a deleted topic's partitions, and removes their files if the deletion is permanent.</summary>
    private void LeaveTopic(TopicId gone, MetadataImage before, MetadataImage image, List<Task> work)
    {
        if (image.DeletedTopics.TryGet(gone, out DeletedTopic? deleted))
        {
            Log.TopicKept(environment.Logger, deleted.Name, gone, deleted.KeptUntil);
            work.AddRange(deleted.Topic.Partitions.Select(partition => KeepAsync(new TopicPartition(gone, partition.Index))));
            return;
        }

        TopicImage? topic =
            before.TryGetTopic(gone, out TopicImage? known) ? known
            : before.DeletedTopics.TryGet(gone, out deleted) ? deleted.Topic
            : null;
        if (topic is not null)
        {
            Log.TopicDeleted(environment.Logger, topic.Name, gone);
            work.AddRange(topic.Partitions.Select(partition => DiscardAsync(new TopicPartition(gone, partition.Index))));
        }
    }

    /// <summary>
    /// A large inventory is not rewritten for each topic. If the node stops before the next write, its start removes the files.
    /// </summary>
    private async Task DiscardAsync(TopicPartition partition)
    {
        await CloseOneAsync(partition);
        if (!inventory.TryDefer(this, () => RemoveAsync(partition)))
        {
            await RemoveAsync(partition);
        }
    }

    private async Task KeepAsync(TopicPartition partition)
    {
        await CloseOneAsync(partition);
        if (directory.Exists(partition + IncomingSuffix))
        {
            await RemoveFilesAsync(partition + IncomingSuffix, partition); // left by an unfinished rebuild
        }

        await (environment.Openers ?? environment.Readers).RunAsync(() =>
        {
            RecordKeptSize(partition);
            return true;
        });
    }

    private void RecordKeptSize(TopicPartition partition)
    {
        if (directory.Exists(partition.ToString()))
        {
            kept[partition] = SizeOf(directory.Subdirectory(partition.ToString()));
        }
    }
}
