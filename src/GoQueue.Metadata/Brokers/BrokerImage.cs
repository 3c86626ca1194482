using System.Collections.Immutable;
using GoQueue.Core;

namespace GoQueue.Metadata.Brokers;

/// <summary>The metadata of one registered broker. Immutable.</summary>
public sealed record BrokerImage
{
    public required NodeId Node { get; init; }

    /// <summary>The incarnation of the broker's data directory. A changed value means that the broker lost its data.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>The epoch of this registration.</summary>
    public required BrokerEpoch Epoch { get; init; }

    public required BrokerEndpoints Endpoints { get; init; }

    /// <summary>The rack, for rack-aware replica placement; null if not configured.</summary>
    public string? Rack { get; init; }

    /// <summary>True if the broker has just registered or has missed its heartbeats. A fenced broker cannot lead or join an ISR.</summary>
    public bool IsFenced { get; init; }

    /// <summary>
    /// True if an operator is draining the broker. It gets no new replicas or leaderships, and its replicas are moved away.
    /// </summary>
    public bool IsDraining { get; init; }

    /// <summary>
    /// True during a controlled shutdown. The broker's leaderships are moved away, and it joins no ISR until it registers again.
    /// </summary>
    public bool IsStopping { get; init; }

    /// <summary>The last replicas on the broker's earlier disks, in order of partitions.</summary>
    public ImmutableArray<LostReplica> LostReplicas { get; init; } = [];

    /// <summary>True if the broker may lead partitions.</summary>
    public bool MayLead => !IsFenced && !IsStopping;

    /// <summary>True if the broker may be added to an ISR (R6).</summary>
    public bool MayJoinInSync => !IsFenced && !IsStopping;

    /// <summary>True if new replicas may be placed on the broker.</summary>
    public bool MayHostNew => !IsFenced && !IsStopping && !IsDraining;

    /// <summary>Whether the broker has failed or was stopped, and accepts new replicas when it returns.</summary>
    public bool IsAway => !MayHostNew && !IsDraining;
}
