using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// The metadata of one partition. Immutable; every change except to the key range creates a copy with the next partition epoch.
/// </summary>
/// <remarks>
/// Invariants, checked whenever a state is built: the ISR, ELR, adding and removing lists are subsets of the replicas, in replica order;
/// the ISR and ELR are disjoint; the leader is in the ISR; an empty ISR has no leader. The ISR is empty only if every node that had all
/// committed records returned with a different disk. It then needs an unclean election, or the return of the last such disk.
/// </remarks>
public sealed record PartitionImage
{
    /// <summary>The maximum number of replicas. The stored format encodes replica subsets in 16 bits.</summary>
    public const int MaxReplicas = 16;

    public required PartitionIndex Index { get; init; }

    /// <summary>The range of key hashes that this partition owns.</summary>
    public required HashRange Keys { get; init; }

    /// <summary>The origin of an added partition; null for one created with the topic.</summary>
    public PartitionOrigin? Origin { get; init; }

    /// <summary>All replicas, preferred leader first. During a reassignment, the target replicas precede those being removed.</summary>
    public required NodeList Replicas { get; init; }

    /// <summary>The ISR: the replicas that have every committed record and count towards the high watermark (R1).</summary>
    public required NodeList InSync { get; init; }

    /// <summary>
    /// The ELR: replicas outside the ISR that have every committed record, because nothing was committed since they left it (L2).
    /// </summary>
    public NodeList EligibleLeaders { get; init; } = NodeList.Empty;

    /// <summary>
    /// The ISR and ELR members that have restarted and have not caught up with a leader since. Their disks may have lost committed
    /// records, so they are elected only after their logs have been compared (L7).
    /// </summary>
    public NodeList Unverified { get; init; } = NodeList.Empty;

    /// <summary>The ISR and ELR members in order of preference. Replicas that a reassignment is removing come last.</summary>
    public NodeList Eligible => Target.With(Replicas).Where(IsEligible);

    /// <summary>The leader; null if the partition is offline.</summary>
    public required NodeId? Leader { get; init; }

    /// <summary>Incremented by every leader change, including a change to no leader (E1).</summary>
    public LeaderEpoch LeaderEpoch { get; init; }

    public PartitionEpoch PartitionEpoch { get; init; }

    /// <summary>The last leader of an offline partition. Null if the partition has a leader or that node is no longer a replica.</summary>
    public NodeId? LastKnownLeader { get; init; }

    /// <summary>
    /// The replicas that a reassignment is adding. They stay in this list until they are in the ISR and the old replicas are removed.
    /// </summary>
    public NodeList Adding { get; init; } = NodeList.Empty;

    /// <summary>The replicas that a reassignment removes once the target is in sync.</summary>
    public NodeList Removing { get; init; } = NodeList.Empty;

    public bool IsReassigning => Adding.Count > 0 || Removing.Count > 0;

    public bool IsOffline => Leader is null;

    /// <summary>Whether the next leader is elected by a comparison of the logs of restarted replicas (L7).</summary>
    public bool AwaitsComparison => Leader is null && Unverified.Count > 0;

    /// <summary>The replicas that remain after any reassignment, in order of preference.</summary>
    public NodeList Target => Removing.Count == 0 ? Replicas : Replicas.Without(Removing);

    /// <summary>The first replica, which elections and balancing prefer.</summary>
    public NodeId PreferredLeader => Replicas[0];

    /// <summary>Creates a new partition with all replicas in sync and the first as leader.</summary>
    public static PartitionImage New(PartitionIndex index, HashRange keys, NodeList replicas) =>
        new()
        {
            Index = index,
            Keys = keys,
            Replicas = replicas,
            InSync = replicas,
            Leader = replicas[0],
        };

    /// <summary>Returns null if the partition is consistent, or else the violated invariant.</summary>
    public string? CheckConsistency()
    {
        if (Replicas.Count is < 1 or > MaxReplicas)
        {
            return $"it has {Replicas.Count} replicas, not 1 to {MaxReplicas}";
        }

        if (LeaderEpoch < LeaderEpoch.Zero || PartitionEpoch < PartitionEpoch.Zero)
        {
            return $"its leader epoch is {LeaderEpoch} and its partition epoch {PartitionEpoch}";
        }

        if (!IsPart(InSync) || !IsPart(EligibleLeaders) || !IsPart(Adding) || !IsPart(Removing))
        {
            return $"its ISR {InSync}, ELR {EligibleLeaders}, adding {Adding} and removing {Removing} are not all parts of the replicas {Replicas}, in their order";
        }

        if (EligibleLeaders.Any(InSync.Contains) || Adding.Any(Removing.Contains) || Removing.Count == Replicas.Count)
        {
            return $"a node is in its ISR {InSync} and ELR {EligibleLeaders}, or adding {Adding} and removing {Removing}";
        }

        if (Unverified.Count > 0 && (!IsPart(Unverified) || Unverified.Any(node => node == Leader || !IsEligible(node))))
        {
            return $"its unverified replicas {Unverified} are not all followers in the ISR {InSync} or the ELR {EligibleLeaders}";
        }

        if (Leader is { } leader && !InSync.Contains(leader))
        {
            return $"its leader {leader} is not in its ISR {InSync}";
        }

        return LastKnownLeader is { } last && (Leader is not null || !Replicas.Contains(last))
            ? $"its last known leader {last} is not a replica, or {Leader} is the leader"
            : null;
    }

    /// <summary>Returns the nodes in replica order, omitting non-replicas.</summary>
    public NodeList InOrder(NodeList nodes) => nodes.Equals(Replicas) ? Replicas : Replicas.Where(nodes.Contains);

    private bool IsEligible(NodeId node) => InSync.Contains(node) || EligibleLeaders.Contains(node);

    private bool IsPart(NodeList nodes) => nodes.Count == 0 || InOrder(nodes).Equals(nodes);
}
