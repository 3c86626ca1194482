using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Tiering;

/// <summary>Reports on the tiered partitions that this node leads. Thread-safe.</summary>
public sealed class TieringRequests
{
    private readonly TieredStorage? storage;
    private readonly PartitionTable partitions;

    internal TieringRequests(BrokerOptions options, BrokerEnvironment environment, PartitionTable partitions)
    {
        storage = environment.Tiering;
        this.partitions = partitions;
        RegisterMetrics(environment.Metrics, options.Tiering);
    }

    /// <summary>Null if this node has no object store.</summary>
    public IObjectStore? Store => storage?.Store;

    public IEnumerable<(TopicPartition Partition, PartitionTierStatus Status)> List() =>
        partitions.InOrder().Where(static loop => loop.Topic.Tiered && IsLeading(loop)).Select(loop => (loop.Partition, StatusOf(loop)));

    public Result<PartitionTierStatus> Describe(TopicPartition partition) =>
        Find(partition).TryGet(out PartitionLoop? loop, out Error error) ? StatusOf(loop) : error;

    /// <summary>Downloads and checks the first retained range that ends after an offset. Returns null after the last range.</summary>
    public async Task<Result<VerifiedRange?>> VerifyAsync(TopicPartition partition, Offset from, CancellationToken cancellationToken) =>
        !Find(partition).TryGet(out PartitionLoop? loop, out Error error) ? error
        : storage is null ? TieredStorage.NotConfigured
        : await storage.VerifyAsync(loop, from, cancellationToken);

    private static bool IsLeading(PartitionLoop loop) =>
        loop.Status is { KnowsStart: true, KnowsEnd: true } && loop.LeadingEpoch != LeaderEpoch.None && loop.HasWholeState;

    private Result<PartitionLoop> Find(TopicPartition partition) =>
        !partitions.TryGet(partition, out PartitionLoop? loop, out Error error) ? error
        : IsLeading(loop) ? loop
        : new Error(ErrorCode.NotLeader, $"this node is not the established leader of partition {partition}");

    private PartitionTierStatus StatusOf(PartitionLoop loop) =>
        storage?.StatusOf(loop)
        ?? new PartitionTierStatus(
            loop.LogStart,
            loop.FirstKept,
            loop.Tier.Manifest.End,
            loop.LogEnd,
            TieredBytes: 0,
            loop.SizeBytes,
            loop.Tier.Log.EstimateBytes(Offset.Max(loop.Tier.Manifest.End, loop.LogStart), loop.LogEnd),
            TimeSpan.Zero,
            "tiering.url is not set on the leader"
        );

    private void RegisterMetrics(BrokerMetrics metrics, TieringOptions options)
    {
        // Also reported without a store, which is one cause of failing uploads.
        metrics.Observe("goqueue.tiering.failing.partitions", null, "Partitions led by this node whose last upload failed.", () =>
            List().Count(static one => one.Status.Failure is not null)
        );
        if (storage is null)
        {
            return;
        }

        metrics.Observe("goqueue.tiering.stored.bytes", "By", "Size of the retained objects of the partitions led by this node.", () =>
            List().Sum(static one => one.Status.TieredBytes)
        );
        metrics.Observe("goqueue.tiering.pending.bytes", "By", "Bytes that this node has not uploaded yet.", () =>
            List().Sum(static one => one.Status.PendingBytes)
        );
        metrics.Observe("goqueue.tiering.upload.lag.seconds", "s", "How long the oldest pending byte has waited.", () =>
            List().Select(static one => (long)one.Status.Lag.TotalSeconds).DefaultIfEmpty().Max()
        );
        metrics.Observe("goqueue.tiering.interval.seconds", "s", "The value of tiering.interval.", () =>
            (long)options.Interval.TotalSeconds
        );
        metrics.Observe("goqueue.tiering.cache.bytes", "By", "Memory that holds downloaded data.", () => storage.Cache.SizeBytes);
        metrics.ObserveCount("goqueue.tiering.bad.reads", "Reads that found an object missing or corrupt.", () => storage.Ranges.BadReads);
    }
}
