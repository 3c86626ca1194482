using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// Chooses the partition of a message that may go to any partition. Call it once per message: after an unknown outcome, another choice
/// would bypass the deduplication of the first partition.
/// </summary>
/// <param name="full">The nodes whose disks are full.</param>
public readonly struct WritablePartitions(MetadataImage image, NodeList full)
{
    /// <summary>Returns whether the partition can commit, and its leader and its minimum of in-sync replicas have disk space.</summary>
    public bool Includes(TopicImage topic, PartitionIndex index)
    {
        PartitionImage partition = topic.Partitions[index.Value];
        int withSpace = 0;
        for (int i = 0; i < partition.InSync.Count; i++)
        {
            withSpace += full.Contains(partition.InSync[i]) ? 0 : 1;
        }

        return image.CanCommit(topic, index)
            && !full.Contains(partition.Leader!.Value)
            && withSpace >= CommitAbility.MinInSync(topic, partition);
    }

    /// <summary>
    /// Returns the partition of a round-robin turn. The turns of partitions that cannot commit are spread evenly over the others. If no
    /// partition can commit, a partition with a leader is preferred.
    /// </summary>
    public PartitionIndex ChoosePartition(TopicImage topic, uint turn)
    {
        (uint round, uint index) = Math.DivRem(turn, (uint)topic.Partitions.Count);
        PartitionIndex usual = new((int)index);
        if (topic.Partitions.Count == 1 || Includes(topic, usual))
        {
            return usual;
        }

        return Select(topic, round + index, static (writable, topic, index) => writable.Includes(topic, index))
            ?? Select(topic, round + index, static (_, topic, index) => !topic.Partitions[index.Value].IsOffline)
            ?? usual;
    }

    /// <summary>Returns the usual partition if it can commit, or else a substitute that depends only on it and on the metadata.</summary>
    public PartitionIndex OrSubstitute(TopicImage topic, PartitionIndex usual) => ChoosePartition(topic, (uint)usual.Value);

    /// <summary>Draws message ids until one belongs to a partition that can commit, because an id determines a keyless message's partition.</summary>
    public string ChooseMessageId(TopicImage topic, Func<string> newId)
    {
        // With one usable partition in N, 16 N draws all miss once in nine million calls.
        const int DrawsPerPartition = 16;
        string id = newId();
        if (IsUsable(topic, id) || Select(topic, 0, static (writable, topic, index) => writable.Includes(topic, index)) is null)
        {
            return id;
        }

        for (int draws = 0; draws < DrawsPerPartition * topic.Partitions.Count && !IsUsable(topic, id); draws++)
        {
            id = newId();
        }

        return id;
    }

    private bool IsUsable(TopicImage topic, string id)
    {
        Span<byte> bytes = stackalloc byte[System.Text.Encoding.UTF8.GetByteCount(id)];
        System.Text.Encoding.UTF8.GetBytes(id, bytes);
        return Includes(topic, topic.PartitionOf(bytes));
    }

    /// <summary>Returns the candidate with this number, modulo their count; null if there is none.</summary>
    private PartitionIndex? Select(TopicImage topic, uint number, Func<WritablePartitions, TopicImage, PartitionIndex, bool> isCandidate)
    {
        uint count = 0;
        for (int i = 0; i < topic.Partitions.Count; i++)
        {
            count += isCandidate(this, topic, new PartitionIndex(i)) ? 1u : 0u;
        }

        uint skip = count == 0 ? 0 : number % count;
        for (int i = 0; i < topic.Partitions.Count; i++)
        {
            if (isCandidate(this, topic, new PartitionIndex(i)) && skip-- == 0)
            {
                return new PartitionIndex(i);
            }
        }

        return null;
    }
}
