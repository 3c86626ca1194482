using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Plans replica moves. It first gives every partition its topic's replication factor, on brokers that are not draining or stopping. Unless
/// the plan only drains one node, it then spreads each partition over the racks, and balances replica counts and preferred leaders. The plan
/// minimizes moves, prefers racks that a partition does not use yet, and is deterministic.
/// </summary>
public sealed class ReassignmentPlan
{
    private const int MaxPasses = 8;

    private readonly MetadataImage image;
    private readonly BrokerLoads loads;
    private readonly Dictionary<NodeId, string?> racks = [];
    private readonly List<(TopicImage Topic, PartitionImage Partition, NodeList Target)> partitions = [];

    private ReassignmentPlan(MetadataImage image)
    {
        this.image = image;
        loads = BrokerLoads.Of(image, image.Brokers.Where(broker => broker.MayHostNew));
        foreach (BrokerImage broker in image.Brokers)
        {
            racks.Add(broker.Node, broker.Rack);
        }
    }

    /// <summary>
    /// Balances the whole cluster or the given topics, typically after a node was added. May fail with <c>InvalidReplicationFactor</c>.
    /// </summary>
    /// <param name="topics">Null for all.</param>
    public static Result<IReadOnlyList<ReplicaMove>> Balance(MetadataImage image, IReadOnlyCollection<string>? topics = null)
    {
        ReassignmentPlan plan = new(image);
        foreach (TopicImage topic in image.Topics.Where(topic => topics is null || topics.Contains(topic.Name)))
        {
            if (plan.Fill(topic, static _ => true) is { } error)
            {
                return error;
            }
        }

        plan.SpreadOverRacks();
        plan.EvenReplicas();
        plan.EvenLeaders();
        return plan.Moves();
    }

    /// <summary>
    /// Moves all replicas off one node and changes nothing else. Fails with <c>InvalidReplicationFactor</c> if too few other nodes exist.
    /// </summary>
    public static Result<IReadOnlyList<ReplicaMove>> Drain(MetadataImage image, NodeId node)
    {
        ReassignmentPlan plan = new(image);
        foreach (TopicImage topic in image.TopicsOn(node))
        {
            if (plan.Fill(topic, partition => partition.Target.Contains(node), without: node) is { } error)
            {
                return error;
            }
        }

        return plan.Moves();
    }

    /// <summary>
    /// Adds or removes replicas to reach the topic's replication factor, as far as the cluster has brokers. Absent brokers are added
    /// last. Replicas that are out of sync or on a leaving broker are removed first.
    /// </summary>
    public static IReadOnlyList<ReplicaMove> Resize(MetadataImage image, TopicImage topic, int replicationFactor)
    {
        ReassignmentPlan plan = new(image);
        foreach (PartitionImage partition in topic.Partitions)
        {
            NodeList target = partition.Target;
            while (target.Count > replicationFactor)
            {
                NodeList unwanted = target.Without(partition.InSync).With(target.Where(node => !plan.loads.Counts(node)));
                target = target.Without(unwanted.Count > 0 ? unwanted[0] : plan.MostLoaded(target));
            }

            while (target.Count < replicationFactor && (plan.LeastLoaded(target, null) ?? plan.FirstAway(target)) is { } added)
            {
                target = target.With(added);
            }

            plan.partitions.Add((topic, partition, partition.Target));
            plan.Retarget(plan.partitions.Count - 1, target);
        }

        return plan.Moves();
    }

    private List<ReplicaMove> Moves() =>
        [
            .. partitions
                .Where(entry => !entry.Target.Equals(entry.Partition.Target))
                .Select(entry => new ReplicaMove(
                    new TopicPartition(entry.Topic.Id, entry.Partition.Index),
                    entry.Topic.Name,
                    entry.Partition.Target,
                    entry.Target
                )),
        ];

    private Error? Fill(TopicImage topic, Func<PartitionImage, bool> isMeant, NodeId? without = null)
    {
        int wanted = ReplicationPolicy.FactorOf(topic.Settings, image);
        foreach (PartitionImage partition in topic.Partitions.Where(isMeant))
        {
            NodeList target = partition.Target;
            NodeList kept = target.Where(node => loads.Counts(node) && node != without);
            int count = without is null ? Math.Min(wanted, Math.Max(target.Count, loads.Brokers.Count)) : target.Count;
            while (kept.Count > count)
            {
                kept = kept.Without(MostLoaded(kept));
            }

            // Add replacements for removed replicas, keeping the preferred leader where possible.
            while (kept.Count < count)
            {
                if (LeastLoaded(kept, without) is not { } node)
                {
                    return TooFewBrokers(topic, partition, count, without);
                }

                kept = kept.With(node);
            }

            loads.Add(target, -1);
            loads.Add(kept, 1);
            partitions.Add((topic, partition, kept));
        }

        return null;
    }

    /// <summary>The error is retriable if the return of failed or stopped brokers would resolve it.</summary>
    private Error TooFewBrokers(TopicImage topic, PartitionImage partition, int required, NodeId? without)
    {
        int available = loads.Brokers.Count(broker => broker.Node != without);
        NodeId[] away = [.. image.Brokers.Where(broker => broker.IsAway && broker.Node != without).Select(static broker => broker.Node)];
        bool isTemporary = available + away.Length >= required;
        return new(
            isTemporary ? ErrorCode.MetadataUnavailable : ErrorCode.InvalidReplicationFactor,
            $"partition {partition.Index} of topic {topic.Name} requires {required} brokers that accept new replicas; the "
                + $"cluster has {available}. {(isTemporary ? $"Start {string.Join(" and ", away)} or add a node" : "Add a node")}"
                + (available == 0 ? string.Empty : $", or run `goqueue topic alter {topic.Name} --replication-factor {available}`")
        );
    }

    /// <summary>
    /// Returns the most loaded node of the rack with the most replicas. Ties choose the last one, so that the preferred leader is removed
    /// last.
    /// </summary>
    private NodeId MostLoaded(NodeList nodes) =>
        Enumerable.Reverse(nodes).MaxBy(node => (CountOnSameRack(nodes, node), loads.ReplicasOf(loads.IndexOf(node))));

    private NodeId? LeastLoaded(NodeList except, NodeId? without)
    {
        NodeId? best = null;
        (int, int) bestCost = default;
        for (int place = 0; place < loads.Brokers.Count; place++)
        {
            NodeId node = loads.Brokers[place].Node;
            if (except.Contains(node) || node == without)
            {
                continue;
            }

            (int, int) cost = (CountOnSameRack(except, node), loads.ReplicasOf(place));
            if (best is null || cost.CompareTo(bestCost) < 0)
            {
                (best, bestCost) = (node, cost);
            }
        }

        return best;
    }

    private NodeId? FirstAway(NodeList except) =>
        image.Brokers.FirstOrDefault(broker => broker.IsAway && !except.Contains(broker.Node))?.Node;

    /// <summary>Counts the other replicas on this node's rack.</summary>
    private int CountOnSameRack(NodeList replicas, NodeId node) =>
        racks[node] is { } rack ? replicas.Count(other => other != node && racks.GetValueOrDefault(other) == rack) : 0;

    /// <summary>Moves replicas that share a rack to racks with fewer replicas of their partition, whatever the loads are.</summary>
    private void SpreadOverRacks()
    {
        for (int i = 0; i < partitions.Count; i++)
        {
            NodeList target = partitions[i].Target;
            while (
                MostLoaded(target) is var crowded
                && CountOnSameRack(target, crowded) is > 0 and int shared
                && LeastLoaded(target, null) is { } free
                && CountOnSameRack(target, free) < shared
            )
            {
                target = NodeList.From(target.Select(node => node == crowded ? free : node));
                Retarget(i, target);
            }
        }
    }

    private void EvenReplicas()
    {
        bool moved = true;
        for (int pass = 0; pass < MaxPasses && moved; pass++)
        {
            moved = false;
            for (int i = 0; i < partitions.Count; i++)
            {
                NodeList target = partitions[i].Target;
                foreach (NodeId full in target)
                {
                    NodeList others = target.Without(full);
                    if (
                        LeastLoaded(target, null) is { } empty
                        && loads.ReplicasOf(loads.IndexOf(full)) - loads.ReplicasOf(loads.IndexOf(empty)) > 1
                        && CountOnSameRack(others, empty) <= CountOnSameRack(others, full)
                    )
                    {
                        Retarget(i, NodeList.From(target.Select(node => node == full ? empty : node)));
                        moved = true;
                        break;
                    }
                }
            }
        }
    }

    private void EvenLeaders()
    {
        bool moved = true;
        for (int pass = 0; pass < MaxPasses && moved; pass++)
        {
            moved = false;
            for (int i = 0; i < partitions.Count; i++)
            {
                NodeList target = partitions[i].Target;
                int leads = loads.LeadersOf(loads.IndexOf(target[0]));
                NodeId best = target.MinBy(node => loads.LeadersOf(loads.IndexOf(node)));
                if (leads - loads.LeadersOf(loads.IndexOf(best)) > 1)
                {
                    Retarget(i, NodeList.Of(best).With(target));
                    moved = true;
                }
            }
        }
    }

    private void Retarget(int at, NodeList target)
    {
        loads.Add(partitions[at].Target, -1);
        loads.Add(target, 1);
        partitions[at] = partitions[at] with { Target = target };
    }
}
