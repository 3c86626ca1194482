using GoQueue.Core;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// Chooses the partition of a message that may go to any partition. Call it once per message: after an unknown outcome, another choice
/// would bypass the deduplication of the first partition.
/// </summary>
public static class WritablePartitions
{
    /// <summary>Returns whether the partition has an unfenced leader and its minimum of in-sync replicas.</summary>
    public static bool CanCommit(this MetadataImage image, TopicImage topic, PartitionIndex index)
    {
        PartitionImage partition = topic.Partitions[index.Value];
        return partition.Leader is { } leader
            && partition.InSync.Count >= Math.Min(topic.Settings.MinInSyncReplicas, partition.Replicas.Count)
            && !(image.TryGetBroker(leader, out BrokerImage? broker) && broker.IsFenced);
    }

    /// <summary>
    /// Returns the partition of a round-robin turn. The turns of partitions that cannot commit are spread evenly over the others. If no
    /// partition can commit, a partition with a leader is preferred.
    /// </summary>
    public static PartitionIndex ChoosePartition(this MetadataImage image, TopicImage topic, uint turn)
    {
        (uint round, uint index) = Math.DivRem(turn, (uint)topic.Partitions.Count);
        PartitionIndex usual = new((int)index);
        if (topic.Partitions.Count == 1 || image.CanCommit(topic, usual))
        {
            return usual;
        }

        return Select(image, topic, round + index, CanCommit)
            ?? Select(image, topic, round + index, static (_, topic, index) => !topic.Partitions[index.Value].IsOffline)
            ?? usual;
    }

    /// <summary>Returns the usual partition if it can commit, or else a substitute that depends only on it and on the metadata.</summary>
    public static PartitionIndex OrSubstitute(this MetadataImage image, TopicImage topic, PartitionIndex usual) =>
        image.ChoosePartition(topic, (uint)usual.Value);

    /// <summary>Draws message ids until one belongs to a partition that can commit, because an id determines a keyless message's partition.</summary>
    public static string ChooseMessageId(this MetadataImage image, TopicImage topic, Func<string> newId)
    {
        // With one usable partition in N, 16 N draws all miss once in nine million calls.
        const int DrawsPerPartition = 16;
        string id = newId();
        if (IsUsable(image, topic, id) || Select(image, topic, 0, CanCommit) is null)
        {
            return id;
        }

        for (int draws = 0; draws < DrawsPerPartition * topic.Partitions.Count && !IsUsable(image, topic, id); draws++)
        {
            id = newId();
        }

        return id;
    }

    private static bool IsUsable(MetadataImage image, TopicImage topic, string id)
    {
        Span<byte> bytes = stackalloc byte[System.Text.Encoding.UTF8.GetByteCount(id)];
        System.Text.Encoding.UTF8.GetBytes(id, bytes);
        return image.CanCommit(topic, topic.PartitionOf(bytes));
    }

    /// <summary>Returns the candidate with this number, modulo their count; null if there is none.</summary>
    private static PartitionIndex? Select(
        MetadataImage image,
        TopicImage topic,
        uint number,
        Func<MetadataImage, TopicImage, PartitionIndex, bool> isCandidate
    )
    {
        uint count = 0;
        for (int i = 0; i < topic.Partitions.Count; i++)
        {
            count += isCandidate(image, topic, new PartitionIndex(i)) ? 1u : 0u;
        }

        uint skip = count == 0 ? 0 : number % count;
        for (int i = 0; i < topic.Partitions.Count; i++)
        {
            if (isCandidate(image, topic, new PartitionIndex(i)) && skip-- == 0)
            {
                return new PartitionIndex(i);
            }
        }

        return null;
    }
}
