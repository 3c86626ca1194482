using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Topics;

/// <summary>The state transitions of a partition. Every leader, ISR and ELR change goes through this class.</summary>
internal static class PartitionRules
{
    /// <summary>
    /// Returns the partition after a change. L2: replicas that leave the ISR join the ELR if the ISR is then below its minimum size,
    /// because nothing can be committed; otherwise the ELR is empty. An unclean election abandons the other replicas' data, so it clears
    /// the ELR.
    /// </summary>
    public static PartitionImage Next(
        PartitionImage before,
        NodeId? leader,
        NodeList inSync,
        ReplicaAssignment? assignment,
        NodeList distrusted,
        ElectionKind election,
        int minInSync
    )
    {
        NodeList replicas = assignment?.Replicas ?? before.Replicas;
        NodeList isr = replicas.Where(inSync.Contains);
        bool mayBeEligible = isr.Count < minInSync && election == ElectionKind.Clean;
        NodeList elr = !mayBeEligible
            ? NodeList.Empty
            : replicas.Where(node =>
                (before.InSync.Contains(node) || before.EligibleLeaders.Contains(node)) && !isr.Contains(node) && !distrusted.Contains(node)
            );
        if (isr.Count == 0 && leader is null)
        {
            (isr, elr) = (elr, NodeList.Empty); // ELR members have every committed record, so they qualify as in sync.
        }

        NodeId? last = leader is null ? before.Leader ?? before.LastKnownLeader : null;
        PartitionImage after = before with
        {
            Replicas = replicas,
            InSync = isr.Equals(replicas) ? replicas : isr,
            EligibleLeaders = elr,
            Unverified =
                before.Unverified.Count == 0
                    ? NodeList.Empty
                    : replicas.Where(node =>
                        before.Unverified.Contains(node) && node != leader && (isr.Contains(node) || elr.Contains(node))
                    ),
            Leader = leader,
            LeaderEpoch = leader == before.Leader ? before.LeaderEpoch : new LeaderEpoch(checked(before.LeaderEpoch.Value + 1)),
            PartitionEpoch = before.PartitionEpoch.Next,
            LastKnownLeader = last is { } known && replicas.Contains(known) ? known : null,
            Adding = assignment?.Adding ?? before.Adding,
            Removing = assignment?.Removing ?? before.Removing,
        };
        Check(before, after, election, minInSync);
        return after;
    }

    /// <summary>Removes a restarted broker's leadership and, optionally, its ISR and ELR membership.</summary>
    public static PartitionImage WithoutReturned(PartitionImage before, NodeId node, bool losesPlace, int minInSync)
    {
        NodeId? leader = before.Leader == node ? null : before.Leader;
        NodeList inSync = losesPlace ? before.InSync.Without(node) : before.InSync;
        return Next(before, leader, inSync, null, losesPlace ? NodeList.Of(node) : NodeList.Empty, ElectionKind.Clean, minInSync);
    }

    /// <summary>Removes the leaders of a closed topic. The ISRs are preserved, because nothing is written.</summary>
    public static TopicImage WithoutLeaders(TopicImage topic, long version) =>
        topic.With(
            [
                .. topic.Partitions.Select(partition =>
                    Next(partition, null, partition.InSync, null, NodeList.Empty, ElectionKind.Clean, topic.Settings.MinInSyncReplicas)
                ),
            ],
            version
        );

    /// <summary>Returns whether a restart makes the replica unverified (L7). A sole replica has no other log to be compared with.</summary>
    public static bool BecomesUnverified(PartitionImage partition, NodeId node, byte level) =>
        level >= FeatureLevel.VerifiedRestarts
        && partition.Replicas.Count > 1
        && (partition.InSync.Contains(node) || partition.EligibleLeaders.Contains(node));

    /// <summary>Marks a restarted replica as unverified if it is still eligible. The caller raises the partition epoch.</summary>
    public static PartitionImage WithUnverified(PartitionImage partition, NodeId node, byte level) =>
        BecomesUnverified(partition, node, level)
            ? partition with
            {
                Unverified = partition.InOrder(partition.Unverified.With(node)),
            }
            : partition;

    /// <summary>Checks the invariants that hold for every change (M1-M3, L1, L2). A violation is a bug in this class.</summary>
    private static void Check(PartitionImage before, PartitionImage after, ElectionKind election, int minInSync)
    {
        if (after.CheckConsistency() is { } fault)
        {
            throw new InvariantViolationException($"partition {after.Index} fits together: {fault}");
        }

        Invariant.Check(
            after.Leader is null || after.Leader == before.Leader || after.LeaderEpoch > before.LeaderEpoch,
            "M1: a new leader has a new epoch"
        );
        Invariant.Check(
            after.Leader is not { } leader
                || election != ElectionKind.Clean
                || before.InSync.Contains(leader)
                || before.EligibleLeaders.Contains(leader),
            "M3: a leader comes from ISR or ELR unless the election is marked unclean"
        );
        Invariant.Check(
            after.EligibleLeaders.Count == 0 || after.InSync.Count < minInSync,
            "L2: with enough in sync nobody is in the ELR",
            0,
            after.EligibleLeaders.Count
        );
    }
}
