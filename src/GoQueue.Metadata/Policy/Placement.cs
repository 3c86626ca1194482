using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Places the replicas of new partitions on distinct nodes and on as many racks as possible. Balances within the topic first, then across
/// the cluster. Deterministic: the seed only breaks ties, so that small topics do not all start on the same node.
/// </summary>
public static class Placement
{
    /// <summary>
    /// Places one partition for each key range. Fenced and stopping brokers are used only if there are too few others; they never lead and
    /// start outside the ISR. Errors: <c>InvalidReplicationFactor</c>, <c>MetadataUnavailable</c> (no broker can lead).
    /// </summary>
    /// <param name="seed">Any number that differs from topic to topic, such as bits of the topic's id.</param>
    /// <param name="existing">The partitions that the topic already has.</param>
    /// <param name="full">The nodes whose disks are full. They are used only if there are too few others.</param>
    public static Result<IReadOnlyList<PartitionImage>> Place(
        MetadataImage image,
        int firstIndex,
        IReadOnlyList<HashRange> ranges,
        int replicationFactor,
        int seed,
        IEnumerable<PartitionImage>? existing = null,
        NodeList? full = null
    )
    {
        List<BrokerImage> brokers = [.. image.Brokers.Where(broker => broker.MayHostNew)];
        int usable = brokers.Count;
        if (usable < replicationFactor)
        {
            brokers.AddRange(image.Brokers.Where(broker => broker.IsAway));
            brokers.Sort(static (left, right) => left.Node.CompareTo(right.Node));
        }

        if (brokers.Count < replicationFactor)
        {
            return new Error(
                ErrorCode.InvalidReplicationFactor,
                $"a replication factor of {replicationFactor} requires as many brokers that accept new replicas; the cluster has "
                    + $"{brokers.Count}"
            );
        }

        if (usable == 0)
        {
            return new Error(ErrorCode.MetadataUnavailable, "no broker is available to lead new partitions; retry");
        }

        Placer placer = new(image, brokers, seed, existing ?? [], full ?? NodeList.Empty);
        PartitionImage[] partitions = new PartitionImage[ranges.Count];
        for (int i = 0; i < partitions.Length; i++)
        {
            NodeList replicas = placer.Next(replicationFactor);
            PartitionImage partition = PartitionImage.New(new PartitionIndex(firstIndex + i), ranges[i], replicas);
            NodeList inSync = replicas.Where(node => image.TryGetBroker(node, out BrokerImage? broker) && broker.MayJoinInSync);
            partitions[i] = partition with { InSync = inSync.Count == replicas.Count ? replicas : inSync };
        }

        return partitions;
    }

    /// <summary>
    /// Builds one partition for each key range on the replicas that a client chose. Unavailable brokers start outside the ISR, and the
    /// first available replica leads. Errors: <c>InvalidArgument</c>, <c>MetadataUnavailable</c> (no replica can lead).
    /// </summary>
    public static Result<IReadOnlyList<PartitionImage>> Assign(
        MetadataImage image,
        int firstIndex,
        IReadOnlyList<HashRange> ranges,
        int replicationFactor,
        IReadOnlyList<NodeList> assignment
    )
    {
        if (assignment.Count != ranges.Count)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"{ranges.Count} new partitions need as many replica lists, not {assignment.Count}"
            );
        }

        PartitionImage[] partitions = new PartitionImage[ranges.Count];
        for (int i = 0; i < partitions.Length; i++)
        {
            NodeList replicas = assignment[i];
            NodeList excluded = replicas.Where(node => !image.TryGetBroker(node, out BrokerImage? broker) || broker.IsDraining);
            NodeList inSync = replicas.Where(node => image.TryGetBroker(node, out BrokerImage? broker) && broker.MayLead);
            string? fault =
                replicas.Count != replicationFactor ? $"has {replicas.Count} replicas, but the topic has {replicationFactor}"
                : excluded.Count > 0 ? $"is assigned to {excluded[0]}, which is being drained or is not registered"
                : null;
            if (fault is not null)
            {
                return new Error(ErrorCode.InvalidArgument, $"partition {firstIndex + i} {fault}");
            }

            if (inSync.Count == 0)
            {
                return new Error(
                    ErrorCode.MetadataUnavailable,
                    $"partition {firstIndex + i} has no available broker among its replicas {replicas}; retry"
                );
            }

            partitions[i] = PartitionImage.New(new PartitionIndex(firstIndex + i), ranges[i], replicas) with
            {
                InSync = inSync,
                Leader = inSync[0],
            };
        }

        return partitions;
    }

    /// <summary>Like <see cref="Place"/>, but an outage moves no replica, unless it affects all replicas of a partition.</summary>
    public static Result<IReadOnlyList<PartitionImage>> PlaceStably(
        MetadataImage image,
        IReadOnlyList<HashRange> ranges,
        int replicationFactor,
        int seed
    )
    {
        MetadataImage idle = MetadataImage.Empty with
        {
            BrokerRegistry = image.Brokers.Aggregate(BrokerRegistry.Empty, static (all, broker) =>
                all.With(broker with { IsFenced = false, IsStopping = false })
            ),
        };
        return
            Place(idle, 0, ranges, replicationFactor, seed) is { IsOk: true } planned
            && Assign(image, 0, ranges, replicationFactor, [.. planned.Value.Select(static one => one.Replicas)]) is { IsOk: true } assigned
            ? assigned
            : Place(image, 0, ranges, replicationFactor, seed);
    }

    /// <summary>Divides the hash space into equal ranges.</summary>
    public static IReadOnlyList<HashRange> EqualRanges(int count)
    {
        HashRange[] ranges = new HashRange[count];
        for (int i = 0; i < count; i++)
        {
            ranges[i] = HashRange.Equal(i, count);
        }

        return ranges;
    }

    /// <summary>Places partitions one at a time, counting earlier placements as load.</summary>
    private sealed class Placer
    {
        private readonly BrokerLoads cluster;
        private readonly BrokerLoads topic;
        private readonly NodeList full;
        private readonly int[] tieBreak; // The tie-breaker: a broker order that differs per topic.
        private readonly List<NodeId> chosen = [];
        private readonly List<string?> racks = [];

        public Placer(
            MetadataImage image,
            IReadOnlyList<BrokerImage> brokers,
            int seed,
            IEnumerable<PartitionImage> existing,
            NodeList full
        )
        {
            this.full = full;
            cluster = BrokerLoads.Of(image, brokers);
            topic = BrokerLoads.Empty(brokers);
            foreach (PartitionImage partition in existing)
            {
                topic.Add(partition.Target, 1);
            }

            tieBreak = new int[brokers.Count];
            int first = (int)((uint)seed % (uint)brokers.Count);
            for (int i = 0; i < tieBreak.Length; i++)
            {
                tieBreak[i] = (i - first + tieBreak.Length) % tieBreak.Length;
            }
        }

        public NodeList Next(int replicationFactor)
        {
            chosen.Clear();
            racks.Clear();
            while (chosen.Count < replicationFactor)
            {
                BrokerImage best = topic.Brokers[Best()];
                chosen.Add(best.Node);
                racks.Add(best.Rack);
            }

            NodeList replicas = NodeList.From(chosen);
            topic.Add(replicas, 1);
            cluster.Add(replicas, 1);
            return replicas;
        }

        private int Best()
        {
            int best = -1;
            for (int place = 0; place < tieBreak.Length; place++)
            {
                if (!chosen.Contains(topic.Brokers[place].Node) && (best < 0 || Cost(place).CompareTo(Cost(best)) < 0))
                {
                    best = place;
                }
            }

            return best;
        }

        /// <summary>
        /// Ranks a broker; lower is better. Prefers running brokers with free disk space. It then prefers few leaderships for a leader,
        /// or an unused rack for a follower, and then few replicas. Counts within the topic outrank cluster-wide counts.
        /// </summary>
        private (int, int, int, int, int, int) Cost(int place)
        {
            BrokerImage broker = topic.Brokers[place];
            bool leads = chosen.Count == 0;
            int first =
                leads ? topic.LeadersOf(place)
                : broker.Rack is { } rack ? racks.Count(taken => taken == rack)
                : 0;
            return (
                broker.IsAway ? 2
                : full.Contains(broker.Node) ? 1
                : 0,
                first,
                topic.ReplicasOf(place),
                leads ? cluster.LeadersOf(place) : 0,
                cluster.ReplicasOf(place),
                tieBreak[place]
            );
        }
    }
}
