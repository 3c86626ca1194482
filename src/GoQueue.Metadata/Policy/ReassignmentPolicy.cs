using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// The steps of a reassignment. New replicas are added, catch up and join the ISR. One change then removes the old replicas and moves
/// leadership if necessary. Broker failures during a reassignment are handled as usual.
/// </summary>
public static class ReassignmentPolicy
{
    /// <summary>
    /// Starts a reassignment or changes the target of a running one. Errors: <c>InvalidReplicationFactor</c> (below the minimum ISR size,
    /// or too many replicas), <c>UnknownNode</c>, <c>PreconditionFailed</c> (no in-sync replica would remain).
    /// </summary>
    /// <param name="target">The target replicas in order of preference.</param>
    /// <returns>Null if the partition already has this assignment.</returns>
    public static Result<PartitionChange?> Start(TopicImage topic, PartitionImage partition, NodeList target, ClusterView view)
    {
        foreach (NodeId node in target)
        {
            if (!view.Image.TryGetBroker(node, out _))
            {
                return new Error(ErrorCode.UnknownNode, $"broker {node} is not registered");
            }
        }

        if (target.Count < topic.Settings.MinInSyncReplicas || target.Count > TopicSettings.MaxReplicationFactor)
        {
            return new Error(
                ErrorCode.InvalidReplicationFactor,
                $"partition {partition.Index} of topic {topic.Name} cannot have {target.Count} replicas: use {topic.Settings.MinInSyncReplicas} to {TopicSettings.MaxReplicationFactor}"
            );
        }

        NodeList original = partition.Replicas.Without(partition.Adding);
        ReplicaAssignment assignment = new(target.With(original), target.Without(original), original.Without(target));
        if (
            assignment.Replicas.Equals(partition.Replicas)
            && assignment.Adding.Equals(partition.Adding)
            && assignment.Removing.Equals(partition.Removing)
        )
        {
            return (PartitionChange?)null;
        }

        return assignment.Replicas.Count > PartitionImage.MaxReplicas
            ? new Error(
                ErrorCode.InvalidReplicationFactor,
                $"partition {partition.Index} of topic {topic.Name} would have {assignment.Replicas.Count} replicas during the "
                    + "reassignment"
            )
            : Change(topic, partition, assignment, view);
    }

    /// <summary>Reverts to the original replicas. Fails with <c>PreconditionFailed</c> if no in-sync replica would remain.</summary>
    /// <returns>Null if no reassignment is in progress.</returns>
    public static Result<PartitionChange?> Cancel(TopicImage topic, PartitionImage partition, ClusterView view)
    {
        if (!partition.IsReassigning)
        {
            return (PartitionChange?)null;
        }

        NodeList original = partition.Replicas.Without(partition.Adding);
        return original.Count == 0
            ? new Error(
                ErrorCode.PreconditionFailed,
                $"partition {partition.Index} of topic {topic.Name} has only replicas that are still being added"
            )
            : Change(topic, partition, new ReplicaAssignment(original, NodeList.Empty, NodeList.Empty), view);
    }

    /// <summary>
    /// Returns the final change once all added replicas are in sync, the target meets the minimum ISR size and one of its replicas may
    /// lead. Otherwise returns null.
    /// </summary>
    internal static PartitionChange? Complete(TopicImage topic, PartitionImage partition, ClusterView view)
    {
        if (
            !partition.IsReassigning
            || partition.Leader is null
            || !partition.Adding.All(partition.InSync.Contains)
            || partition.Adding.Any(partition.Unverified.Contains)
        )
        {
            return null;
        }

        NodeList target = partition.Target;
        NodeList inSync = target.Where(partition.InSync.Contains).Without(partition.Unverified);
        bool isEnough = inSync.Count >= Math.Min(topic.Settings.MinInSyncReplicas, target.Count) && inSync.Any(view.MayLead);
        return
            isEnough
            && Change(topic, partition, new ReplicaAssignment(target, NodeList.Empty, NodeList.Empty), view)
                .TryGet(out PartitionChange? change, out _)
            ? change
            : null;
    }

    /// <summary>Changes the replica assignment, keeping the leader and ISR members that are still replicas.</summary>
    private static Result<PartitionChange?> Change(
        TopicImage topic,
        PartitionImage partition,
        ReplicaAssignment assignment,
        ClusterView view
    )
    {
        NodeList inSync = assignment.Replicas.Where(partition.InSync.Contains);
        if (inSync.Count == 0 && partition.InSync.Count > 0)
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"partition {partition.Index} of topic {topic.Name} would lose all in-sync replicas: {partition.InSync}"
            );
        }

        NodeId? leader = partition.Leader;
        if (leader is { } led && !assignment.Replicas.Contains(led))
        {
            leader = PartitionPolicy.ElectInSync(
                partition with
                {
                    Replicas = assignment.Replicas,
                    Removing = assignment.Removing,
                },
                inSync,
                view,
                mayDrain: true
            );
            if (leader is null)
            {
                return new Error(
                    ErrorCode.PreconditionFailed,
                    $"none of {inSync} is currently eligible to lead partition {partition.Index} of topic {topic.Name}"
                );
            }
        }

        return new PartitionChange
        {
            Partition = new TopicPartition(topic.Id, partition.Index),
            Expected = partition.PartitionEpoch,
            Leader = leader,
            InSync = inSync,
            Assignment = assignment,
        };
    }
}
