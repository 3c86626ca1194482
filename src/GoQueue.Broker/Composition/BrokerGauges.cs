using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;

namespace GoQueue.Broker.Composition;

/// <summary>Registers the gauges that are computed from the broker's state when metrics are collected.</summary>
internal static class BrokerGauges
{
    public static void Register(BrokerEnvironment environment, IMetadataLog metadata, PartitionTable partitions, DeliveryTable deliveries)
    {
        ObserveGroups(environment.Metrics, deliveries);
        ObserveMemory(environment.Metrics, environment.Memory);
        ObserveDelayedMessages(environment.Metrics, partitions);
        ObserveTransactions(environment.Metrics, metadata);
        ObserveStorage(environment.Metrics, partitions);
        ObserveReplication(environment.Metrics, partitions);
    }

    private static void ObserveGroups(BrokerMetrics metrics, DeliveryTable deliveries)
    {
        metrics.Observe(
            "goqueue.groups.held.messages",
            null,
            "Messages waiting for an earlier message with the same key, in groups with key ordering.",
            () => deliveries.Held
        );
        metrics.Observe("goqueue.groups.throttled.messages", null, "Messages waiting for a per-key limit.", () => deliveries.Parked);
        metrics.Groups.ObserveInFlight(deliveries.InFlightIn);
        metrics.Observe("goqueue.groups.in.flight", null, "Messages currently leased from the partitions that this node leads.", () =>
            deliveries.InFlight
        );
    }

    private static void ObserveMemory(BrokerMetrics metrics, MemoryBudget memory)
    {
        metrics.Observe("goqueue.memory.budget", "By", "Memory budget of this node for buffers and caches.", () => memory.MaxBytes);
        metrics.Observe("goqueue.memory.buffers", "By", "Memory used by buffers, including caches.", () => memory.HeldBytes);
        metrics.Observe(
            "goqueue.memory.state",
            "By",
            "Memory used by message ids, delayed and unsettled messages, producers and indexes.",
            () => memory.StateBytes
        );
        metrics.Observe("goqueue.memory.caches", "By", "Memory used by evictable caches.", () => memory.CachedBytes);
    }

    private static void ObserveDelayedMessages(BrokerMetrics metrics, PartitionTable partitions)
    {
        metrics.Observe("goqueue.delayed.pending.messages", null, "Pending delayed messages in the partitions that this node leads.", () =>
            partitions.Loops.Sum(static loop => loop.LeadingEpoch == LeaderEpoch.None ? 0 : loop.ScheduledCount)
        );
    }

    private static void ObserveTransactions(BrokerMetrics metrics, IMetadataLog metadata)
    {
        metrics.Observe("goqueue.transactions.open", null, "Transactions in the cluster that are open or completing.", () =>
            metadata.Image.Transactions.OpenCount
        );
    }

    private static void ObserveStorage(BrokerMetrics metrics, PartitionTable partitions)
    {
        metrics.Observe("goqueue.storage.partitions", null, "Partitions open on this node.", () => partitions.Count);
        metrics.Observe("goqueue.storage.size.bytes", "By", "Bytes of all partition logs of this node.", () =>
            partitions.Loops.Sum(loop => loop.SizeBytes)
        );
        metrics.Observe(
            "goqueue.storage.deleted.size.bytes",
            "By",
            "Disk space used on this node by deleted topics that can still be restored.",
            () => partitions.KeptSizes.Values.Sum()
        );
    }

    private static void ObserveReplication(BrokerMetrics metrics, PartitionTable partitions)
    {
        metrics.Observe("goqueue.replication.leaders", null, "Partitions that this node leads.", () =>
            partitions.Loops.Count(loop => loop.Synchronized.Stats().Leads)
        );
        metrics.Observe(
            "goqueue.replication.under.replicated.partitions",
            null,
            "Partitions led by this node that have a replica out of sync.",
            () => partitions.Loops.Count(loop => loop.Synchronized.Stats().IsUnderReplicated)
        );
        metrics.Observe(
            "goqueue.replication.under.min.in.sync.partitions",
            null,
            "Partitions led by this node whose high watermark cannot advance because too few replicas are in sync.",
            () => partitions.Loops.Count(loop => loop.Synchronized.Stats().IsBlocked)
        );
        metrics.Observe(
            "goqueue.replication.in.sync.replicas",
            null,
            "Total in-sync replicas of the partitions that this node leads.",
            () => partitions.Loops.Sum(loop => (long)loop.Synchronized.Stats().InSync)
        );
        metrics.Observe(
            "goqueue.replication.lag.records",
            null,
            "Lag in records of the slowest follower, over all partitions that this node leads.",
            () => partitions.Loops.Select(loop => loop.Synchronized.Stats().LargestLag).DefaultIfEmpty().Max()
        );
    }
}
