using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Computes the controller's next change for a partition from the cluster view alone. Broker failures, controlled shutdowns, drains,
/// restarts and finished reassignments therefore need no separate code, and a change that loses a race is simply recomputed.
/// </summary>
public static class PartitionPolicy
{
    /// <summary>Returns the required change, or null. Returns null once that change has been applied.</summary>
    public static PartitionChange? Next(TopicImage topic, PartitionImage partition, ClusterView view) =>
        view.IsStable(partition) ? null : Repair(topic, partition, view) ?? ReassignmentPolicy.Complete(topic, partition, view);

    /// <summary>
    /// Removes failed and restarted brokers from the ISR and elects a verified leader. If the whole ISR has failed, it is left unchanged.
    /// Restarted replicas are elected by <see cref="LogComparison"/>. A leader that is stopping, draining or has a full disk hands over to
    /// another ISR member, if there is one (L1).
    /// </summary>
    private static PartitionChange? Repair(TopicImage topic, PartitionImage partition, ClusterView view)
    {
        NodeList present = partition.InSync.Where(node => !view.IsGone(node) && !partition.Unverified.Contains(node));
        NodeList inSync = present.Count > 0 ? present : partition.InSync;
        NodeId? leader = partition.Leader is { } current && view.IsGone(current) ? null : partition.Leader;
        bool shouldHandOver = leader is { } led && (view.IsStopping(led) || view.AvoidsLeading(led));
        ElectionKind election = ElectionKind.Clean;
        if (leader is null)
        {
            NodeId? elected = ElectInSync(partition, inSync, view, mayDrain: true) ?? ElectEligible(partition, view);
            if (elected is null && topic.Settings.UncleanLeaderElection && present.Count == 0 && partition.Unverified.All(view.IsGone))
            {
                elected = ElectUnclean(partition, view);
                election = elected is null ? ElectionKind.Clean : ElectionKind.Unclean;
            }

            // The clients and nodes that reach a cut-off leader can still use it. Two restarted replicas can replace it by a comparison.
            if (
                elected is null
                && partition.Leader is { } cutOff
                && view.Running.Contains(cutOff)
                && partition.Unverified.Count(view.MayLead) < 2
            )
            {
                elected = cutOff;
            }

            leader = elected;
            inSync = leader is { } winner && !inSync.Contains(winner) ? NodeList.Of(winner) : inSync;
        }
        else if (shouldHandOver)
        {
            leader = ElectInSync(partition, inSync, view, mayDrain: false) ?? leader;
        }

        if (partition.Unverified.Count > 0 && leader is { } trusted && view.Silent.Contains(trusted))
        {
            // After a stop of all nodes, the restarted replicas would leave the ISR in favour of a node that is still down.
            return null;
        }

        if (election == ElectionKind.Clean && present.Count > 0 && !NeedsStopping(topic, partition, view))
        {
            inSync = WithoutStopping(inSync, leader, view);
        }

        bool isSame = leader == partition.Leader && inSync.Equals(partition.InSync);
        return isSame
            ? null
            : new PartitionChange
            {
                Partition = new TopicPartition(topic.Id, partition.Index),
                Expected = partition.PartitionEpoch,
                Leader = leader,
                InSync = inSync,
                Election = election,
            };
    }

    /// <summary>
    /// Moves the leadership to the preferred replica when that one is in sync and may lead; null when there is nothing to do.
    /// </summary>
    public static PartitionChange? Prefer(TopicImage topic, PartitionImage partition, ClusterView view)
    {
        NodeId preferred = partition.PreferredLeader;
        bool isDue =
            partition.Leader is { } leader
            && leader != preferred
            && !partition.IsReassigning
            && partition.InSync.Contains(preferred)
            && !partition.Unverified.Contains(preferred)
            && view.MayLead(preferred)
            && !view.AvoidsLeading(preferred);
        return isDue ? Lead(topic, partition, preferred) : null;
    }

    /// <summary>
    /// Transfers leadership to the replica that an operator chose. Errors: <c>InvalidArgument</c> (not a replica),
    /// <c>PreconditionFailed</c> (unavailable, or out of sync and not forced).
    /// </summary>
    /// <param name="isForced">Allows a replica that may lack acknowledged records.</param>
    public static Result<PartitionChange> Transfer(TopicImage topic, PartitionImage partition, NodeId to, bool isForced, ClusterView view)
    {
        if (!partition.Replicas.Contains(to))
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"{to} is not a replica of partition {partition.Index} of topic {topic.Name}, whose replicas are {partition.Replicas}"
            );
        }

        if (!view.MayLead(to))
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"{to} is not available to lead partition {partition.Index} of topic {topic.Name}"
            );
        }

        bool isUnverified = partition.Unverified.Contains(to);
        if (isUnverified && !isForced)
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"{to} has restarted, and its log of partition {partition.Index} of topic {topic.Name} has not been verified yet"
            );
        }

        if (partition.InSync.Contains(to) && !isUnverified)
        {
            return Lead(topic, partition, to);
        }

        bool isEligible = partition.EligibleLeaders.Contains(to) && partition.Leader is null && !isUnverified;
        return isEligible || isForced
            ? Lead(topic, partition, to) with
            {
                InSync = NodeList.Of(to),
                Election = isEligible ? ElectionKind.Clean : ElectionKind.Forced,
            }
            : new Error(
                ErrorCode.PreconditionFailed,
                $"{to} is not in sync with partition {partition.Index} of topic {topic.Name}, whose ISR is {partition.InSync}"
            );
    }

    /// <summary>
    /// Removes a replica that reported a log failure from the ISR, the ELR and leadership. Returns null if no other running replica is
    /// eligible, or if the replica is not eligible itself.
    /// </summary>
    public static PartitionChange? WithoutFailed(TopicImage topic, PartitionImage partition, NodeId failed, ClusterView view)
    {
        NodeList eligible = partition.Eligible;

        // A comparison takes the failure into account.
        if (!eligible.Contains(failed) || eligible.Without(failed).All(view.IsGone) || partition.AwaitsComparison)
        {
            return null;
        }

        NodeList inSync = partition.InSync.Without(failed);
        NodeId? leader = partition.Leader == failed ? ElectInSync(partition, inSync, view, mayDrain: true) : partition.Leader;
        return new PartitionChange
        {
            Partition = new TopicPartition(topic.Id, partition.Index),
            Expected = partition.PartitionEpoch,
            Leader = leader,
            InSync = inSync,
            Distrusted = NodeList.Of(failed),
        };
    }

    /// <summary>
    /// Returns whether the ISR would fall below its minimum without its stopping members, although enough running replicas are catching up
    /// to replace them. The stopping members then stay in the ISR, so that the partition keeps accepting writes.
    /// </summary>
    internal static bool NeedsStopping(TopicImage topic, PartitionImage partition, ClusterView view)
    {
        int minimum = Math.Min(topic.Settings.MinInSyncReplicas, partition.Replicas.Count);
        return partition.InSync.Where(view.MayLead).Count < minimum
            && partition.Replicas.Where(node => view.MayLead(node) && !view.Full.Contains(node)).Count >= minimum;
    }

    /// <summary>L1, first choice: an ISR member, in order of preference. Replicas that a reassignment is removing come last.</summary>
    internal static NodeId? ElectInSync(PartitionImage partition, NodeList inSync, ClusterView view, bool mayDrain)
    {
        NodeId? draining = null;
        foreach (NodeId node in partition.Target.With(partition.Replicas))
        {
            if (!inSync.Contains(node) || !view.MayLead(node) || partition.Unverified.Contains(node))
            {
                continue;
            }

            if (!view.AvoidsLeading(node))
            {
                return node;
            }

            draining ??= node;
        }

        return mayDrain ? draining : null;
    }

    /// <summary>L1, second choice: an ELR member. Nothing has been committed since it left the ISR.</summary>
    private static NodeId? ElectEligible(PartitionImage partition, ClusterView view)
    {
        NodeList eligible = partition.EligibleLeaders.Without(partition.Unverified).Where(view.MayLead);
        return eligible.Count > 0 ? eligible[0] : null;
    }

    /// <summary>
    /// L1, last choice: the last known leader, which most likely has the longest log. Another replica is chosen only if the last leader is
    /// unknown because its disk was replaced.
    /// </summary>
    private static NodeId? ElectUnclean(PartitionImage partition, ClusterView view)
    {
        if (partition.LastKnownLeader is { } last)
        {
            return view.MayLead(last) ? last : null;
        }

        NodeId? before = partition.Leader;
        NodeList there = partition.Replicas.Where(view.MayLead);
        return before is not null || there.Count == 0 ? null : there[0];
    }

    /// <summary>Removes stopping followers from the ISR, because they would stall the high watermark. Never empties the ISR.</summary>
    private static NodeList WithoutStopping(NodeList inSync, NodeId? leader, ClusterView view)
    {
        NodeList staying = inSync.Where(node => node == leader || !view.IsStopping(node));
        return staying.Count > 0 ? staying : inSync;
    }

    private static PartitionChange Lead(TopicImage topic, PartitionImage partition, NodeId leader) =>
        new()
        {
            Partition = new TopicPartition(topic.Id, partition.Index),
            Expected = partition.PartitionEpoch,
            Leader = leader,
            InSync = partition.InSync,
        };
}
