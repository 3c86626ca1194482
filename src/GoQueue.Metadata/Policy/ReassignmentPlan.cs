using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Plans replica moves. It first gives every partition its topic's replication factor, on brokers that are not draining or stopping. Unless
/// the plan only drains one node, it then spreads each partition over the racks, and balances replica counts and preferred leaders,
/// within each topic and then across the cluster. The plan avoids needless moves, prefers racks that a partition does not use yet, and
/// is deterministic.
/// </summary>
public sealed class ReassignmentPlan
{
    private const int MaxPasses = 8;

    private readonly MetadataImage image;
    private readonly BrokerLoads loads;
    private readonly Dictionary<NodeId, string?> racks = [];
    private readonly Dictionary<TopicId, BrokerLoads> topicLoads = [];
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
        plan.CountTopicLoads();
        plan.EvenReplicas(static (inTopic, _) => inTopic > 1);
        plan.EvenReplicas(static (inTopic, inCluster) => inTopic > 0 && inCluster > 1);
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

    private void CountTopicLoads()
    {
        foreach ((TopicImage topic, _, NodeList target) in partitions)
        {
            if (!topicLoads.TryGetValue(topic.Id, out BrokerLoads? counted))
            {
                counted = BrokerLoads.Empty(loads.Brokers);
                topicLoads.Add(topic.Id, counted);
            }

            counted.Add(target, 1);
        }
    }

    /// <param name="isUseful">Takes how many more replicas the old node has than the new one, in the topic and in the cluster.</param>
    private void EvenReplicas(Func<int, int, bool> isUseful)
    {
        bool moved = true;
        for (int pass = 0; pass < MaxPasses && moved; pass++)
        {
            moved = false;
            for (int i = 0; i < partitions.Count; i++)
            {
                if (FindReplicaMove(i, isUseful) is { } target)
                {
                    Retarget(i, target);
                    moved = true;
                }
            }
        }
    }

    /// <summary>Returns the partition's replicas after the useful move that evens the loads most, or null if no move is useful.</summary>
    private NodeList? FindReplicaMove(int at, Func<int, int, bool> isUseful)
    {
        (TopicImage topic, _, NodeList target) = partitions[at];
        BrokerLoads inTopic = topicLoads[topic.Id];
        (NodeId Full, NodeId Empty)? best = null;
        (int, int, int) bestGain = default;
        foreach (NodeId full in target)
        {
            NodeList others = target.Without(full);
            int from = loads.IndexOf(full);
            for (int to = 0; to < loads.Brokers.Count; to++)
            {
                NodeId empty = loads.Brokers[to].Node;
                (int Racks, int Topic, int Cluster) gain = (
                    CountOnSameRack(others, full) - CountOnSameRack(others, empty),
                    inTopic.ReplicasOf(from) - inTopic.ReplicasOf(to),
                    loads.ReplicasOf(from) - loads.ReplicasOf(to)
                );
                if (!target.Contains(empty) && gain.Racks >= 0 && isUseful(gain.Topic, gain.Cluster) && gain.CompareTo(bestGain) > 0)
                {
                    best = (full, empty);
                    bestGain = gain;
                }
            }
        }

        return best is { } move ? NodeList.From(target.Select(node => node == move.Full ? move.Empty : node)) : null;
    }

    /// <summary>Evens each topic's leaders, and then the totals with those changes that keep every topic even.</summary>
    private void EvenLeaders()
    {
        int[] all = [.. Enumerable.Range(0, partitions.Count)];
        foreach (IGrouping<TopicId, int> topic in all.GroupBy(i => partitions[i].Topic.Id))
        {
            EvenLeaders([.. topic], topicLoads[topic.Key], static (_, _, _) => true);
        }

        EvenLeaders(all, loads, static (inTopic, from, to) => inTopic.LeadersOf(from) > inTopic.LeadersOf(to));
    }

    /// <param name="mayMove">Takes the loads of a partition's topic, and the indexes of the old and the new leader.</param>
    private void EvenLeaders(int[] some, BrokerLoads counted, Func<BrokerLoads, int, int, bool> mayMove)
    {
        // Single changes do nearly all the work in one pass. Each search for a chain costs a pass of its own.
        foreach (int i in some)
        {
            (TopicImage topic, _, NodeList target) = partitions[i];
            int from = loads.IndexOf(target[0]);
            int to = target
                .Select(loads.IndexOf)
                .Where(to => to == from || mayMove(topicLoads[topic.Id], from, to))
                .MinBy(to => (counted.LeadersOf(to), loads.LeadersOf(to)));
            if (counted.LeadersOf(from) - counted.LeadersOf(to) > 1)
            {
                Prefer(i, to);
            }
        }

        while (FindLeaderChain(some, counted, mayMove) is { } chain)
        {
            chain.ForEach(step => Prefer(step.Partition, step.Leader));
        }
    }

    /// <summary>
    /// Searches for leader changes that pass one leadership, through any number of nodes, to a node that leads at least two fewer
    /// partitions. The two nodes need not share a partition.
    /// </summary>
    private List<(int Partition, int Leader)>? FindLeaderChain(int[] some, BrokerLoads counted, Func<BrokerLoads, int, int, bool> mayMove)
    {
        ILookup<int, int> led = some.ToLookup(i => loads.IndexOf(partitions[i].Target[0]));
        Dictionary<int, List<(int Partition, int Leader)>> chains = [];
        foreach (int start in led.Select(static node => node.Key).OrderByDescending(counted.LeadersOf))
        {
            // A node that a fuller node has reached in vain leads nowhere for this one either.
            Queue<int> reached = new(chains.TryAdd(start, []) ? [start] : []);
            while (reached.TryDequeue(out int from))
            {
                foreach (int i in led[from])
                {
                    (TopicImage topic, _, NodeList target) = partitions[i];
                    foreach (
                        int to in target
                            .Select(loads.IndexOf)
                            .Where(to => !chains.ContainsKey(to) && mayMove(topicLoads[topic.Id], from, to))
                    )
                    {
                        chains[to] = [.. chains[from], (i, to)];
                        if (counted.LeadersOf(start) - counted.LeadersOf(to) > 1)
                        {
                            return chains[to];
                        }

                        reached.Enqueue(to);
                    }
                }
            }
        }

        return null;
    }

    private void Prefer(int at, int leader) => Retarget(at, NodeList.Of(loads.Brokers[leader].Node).With(partitions[at].Target));

    private void Retarget(int at, NodeList target)
    {
        loads.Add(partitions[at].Target, -1);
        loads.Add(target, 1);
        if (topicLoads.TryGetValue(partitions[at].Topic.Id, out BrokerLoads? inTopic))
        {
            inTopic.Add(partitions[at].Target, -1);
            inTopic.Add(target, 1);
        }

        partitions[at] = partitions[at] with { Target = target };
    }
}
