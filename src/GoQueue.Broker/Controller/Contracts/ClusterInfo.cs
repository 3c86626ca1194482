using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Controller;

/// <summary>The cluster as seen by the responding node.</summary>
public sealed record ClusterInfo
{
    /// <summary>Null until the cluster is formed.</summary>
    public required string? ClusterId { get; init; }

    /// <summary>The responding node.</summary>
    public required NodeId Self { get; init; }

    /// <summary>Null while none is known.</summary>
    public required NodeId? Controller { get; init; }

    public required QuorumStatus Quorum { get; init; }

    /// <summary>The metadata version.</summary>
    public required long Version { get; init; }

    public required int BrokerCount { get; init; }

    public required int TopicCount { get; init; }

    public required int PartitionCount { get; init; }
}

/// <summary>A summary of cluster health.</summary>
public sealed record ClusterHealth
{
    /// <summary>
    /// True if there is a controller, no node is fenced or reports a problem, no partition is offline or under-replicated, and no records
    /// were lost.
    /// </summary>
    public bool IsHealthy =>
        HasController
        && FencedBrokers.Count == 0
        && OfflinePartitions == 0
        && UnderReplicatedPartitions == 0
        && NodeProblems.Count == 0
        && !HasLostRecords;

    public required bool HasController { get; init; }

    /// <summary>Brokers that are registered but unavailable.</summary>
    public required IReadOnlyList<NodeId> FencedBrokers { get; init; }

    /// <summary>The nodes with an earlier disk that has the last replica of a partition.</summary>
    public IReadOnlyList<NodeId> ReplacedDisks { get; init; } = [];

    /// <summary>Partitions without a leader, which serve no reads or writes.</summary>
    public required int OfflinePartitions { get; init; }

    /// <summary>Online partitions whose ISR is below the minimum, so that acks=all is rejected.</summary>
    public required int UnderMinInSyncPartitions { get; init; }

    /// <summary>Online partitions whose ISR is smaller than their target replica set or replication factor.</summary>
    public required int UnderReplicatedPartitions { get; init; }

    /// <summary>The under-replicated partitions that need a reassignment to reach their replication factor.</summary>
    public int PartitionsWithTooFewReplicas { get; init; }

    /// <summary>Partitions not led by their preferred replica.</summary>
    public required int NotPreferredPartitions { get; init; }

    public required int ReassigningPartitions { get; init; }

    /// <summary>The number of events that may have lost records since the cluster was formed.</summary>
    public required long UncleanEvents { get; init; }

    /// <summary>The offline partitions whose restarted replicas wait for a second log.</summary>
    public int UnverifiedPartitions { get; init; }

    /// <summary>What running nodes report about their disks and connections, one sentence each.</summary>
    public IReadOnlyList<string> NodeProblems { get; init; } = [];

    /// <summary>The events of possible data loss that no operator has cleared.</summary>
    public int PossibleLosses { get; init; }

    /// <summary>True if one of those events has removed records without an operator or a topic setting having accepted that risk.</summary>
    public bool HasLostRecords { get; init; }

    /// <inheritdoc cref="QuorumStatus.IsUnconfirmed"/>
    public bool IsMetadataUnconfirmed { get; init; }

    /// <summary>The format level that the cluster reaches when an operator finalizes the upgrade; null if none is pending.</summary>
    public byte? PendingFormatLevel { get; init; }

    /// <summary>The rack whose loss would stop the metadata quorum; null if there is none.</summary>
    public string? CriticalRack { get; init; }

    /// <summary>The partitions that the loss of one rack would stop, although a reassignment could prevent that.</summary>
    public int CrowdedPartitions { get; init; }

    /// <summary>The topics that have a partition with one replica, although the cluster has several nodes.</summary>
    public IReadOnlyList<string> SingleCopyTopics { get; init; } = [];
}

/// <summary>A broker with its roles and its replica and leader counts.</summary>
/// <param name="Quorum">Null when it is no member of the metadata quorum.</param>
public sealed record BrokerInfo(BrokerImage Broker, bool IsController, QuorumRole? Quorum, int Replicas, int Leaders);
