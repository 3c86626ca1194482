using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Controller;

/// <summary>One partition and the topic it belongs to.</summary>
public sealed record PartitionInfo(TopicPartition Id, string TopicName, int MinInSync, PartitionImage Partition)
{
    /// <summary>The topic's replication factor, which can exceed the number of assigned replicas.</summary>
    public int ReplicationFactor { get; init; }

    public bool IsUnderReplicated => Partition.InSync.Count < Math.Max(Partition.Target.Count, ReplicationFactor);

    public bool IsUnderMinInSync => Partition.InSync.Count < MinInSync;
}

/// <summary>Selects the partitions that match all given conditions.</summary>
public sealed record PartitionFilter
{
    public static readonly PartitionFilter All = new();

    /// <summary>Null for every topic.</summary>
    public string? Topic { get; init; }

    /// <summary>Selects partitions with a replica on this node; null for any.</summary>
    public NodeId? Node { get; init; }

    /// <summary>Selects only partitions without a leader.</summary>
    public bool IsOffline { get; init; }

    /// <summary>Selects only under-replicated partitions.</summary>
    public bool IsUnderReplicated { get; init; }

    /// <summary>Selects only partitions being reassigned.</summary>
    public bool IsReassigning { get; init; }
}
