using GoQueue.Client.Topics;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>The metadata of a topic.</summary>
public sealed record TopicDescription
{
    /// <summary>The topic name, which is unique ignoring case.</summary>
    public required string Name { get; init; }

    /// <summary>The topic id, 32 hexadecimal digits. A topic that is re-created with the same name gets a new id.</summary>
    public required string Id { get; init; }

    /// <summary>The topic's settings, with every property set.</summary>
    public required TopicConfiguration Configuration { get; init; }

    /// <summary>
    /// The settings that a new topic would get by default. Set only by <see cref="GoQueueAdmin.DescribeTopicAsync"/>; otherwise null.
    /// </summary>
    public TopicConfiguration? Defaults { get; init; }

    /// <summary>The partitions, ordered by number.</summary>
    public required IReadOnlyList<PartitionDescription> Partitions { get; init; }

    /// <summary>Incremented by every change. Pass it as the expected version to avoid overwriting a concurrent change.</summary>
    public required long Version { get; init; }

    /// <summary>When the topic was created.</summary>
    public required DateTimeOffset Created { get; init; }

    /// <summary>The partition that messages with this key go to.</summary>
    public PartitionDescription PartitionOf(ReadOnlySpan<byte> key)
    {
        if (TopicLayout.ModuloPartitionOf(Configuration.Partitioner, key, Partitions.Count) is { } index)
        {
            return Partitions[index];
        }

        uint hash = Murmur3.Hash(key);
        foreach (PartitionDescription partition in Partitions)
        {
            if (new HashRange(partition.FirstHash, partition.LastHash).Contains(hash))
            {
                return partition;
            }
        }

        throw new GoQueueException(ErrorCode.Internal, $"no partition of topic '{Name}' owns the key hash 0x{hash:x8}");
    }
}

/// <summary>One partition of a topic.</summary>
/// <param name="Index">The partition number, starting at 0.</param>
/// <param name="FirstHash">The lowest key hash (murmur3, 32 bits, seed 0) that the partition owns.</param>
/// <param name="LastHash">The highest key hash that the partition owns.</param>
/// <param name="Leader">The id of the leader node. Empty while the partition has no leader.</param>
/// <param name="LeaderEpoch">Incremented by every leader change.</param>
public sealed record PartitionDescription(int Index, uint FirstHash, uint LastHash, string Leader, int LeaderEpoch)
{
    /// <summary>Incremented by every change to the partition.</summary>
    public int PartitionEpoch { get; init; }

    /// <summary>The node ids of the replicas, preferred leader first.</summary>
    public IReadOnlyList<string> Replicas { get; init; } = [];

    /// <summary>The in-sync replicas (ISR), which have every committed message and must acknowledge new ones.</summary>
    public IReadOnlyList<string> InSync { get; init; } = [];

    /// <summary>The eligible leader replicas (ELR): replicas outside the ISR that are guaranteed to have every committed message.</summary>
    public IReadOnlyList<string> EligibleLeaders { get; init; } = [];

    /// <summary>The partition that owned the keys of an added partition before.</summary>
    internal int? Parent { get; init; }

    /// <summary>Whether the parent has yet to record its split offset.</summary>
    internal bool AwaitsParent { get; init; }
}

/// <summary>A snapshot of a partition's offsets.</summary>
/// <param name="LogStart">The first retained offset.</param>
/// <param name="HighWatermark">The offset after the last committed message, which is the end of the partition for consumers.</param>
/// <param name="ForTime">
/// The first offset with a timestamp at or after the requested time. Null if there is none or no time was requested.
/// </param>
public sealed record PartitionOffsets(long LogStart, long HighWatermark, long? ForTime)
{
    /// <summary>
    /// The limit for read-committed consumers: the first offset of the earliest open transaction, or the high watermark if none is open.
    /// </summary>
    public long LastStable { get; init; } = HighWatermark;

    internal long? Messages { get; init; }
}
