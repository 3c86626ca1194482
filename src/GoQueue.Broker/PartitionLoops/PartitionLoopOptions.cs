using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>A partition loop's settings, derived from the node and topic configuration.</summary>
internal sealed record PartitionLoopOptions
{
    /// <summary>
    /// Retention overshoots by at most one segment, so segments are limited to this fraction of it. More segments cost more files and
    /// fsyncs.
    /// </summary>
    private const int SegmentsPerRetention = 4;

    private const long SmallestSegmentBytes = 256 << 10;
    private const long SmallestSegmentMillis = 1000;

    /// <summary>A tiered segment is sealed after the local retention, but not sooner than this, because each one costs a PUT.</summary>
    private const long SmallestTieredSegmentMillis = 5000;

    public required TopicSettings Topic { get; init; }

    /// <summary>The tenant that owns the topic.</summary>
    public required string Tenant { get; init; }

    /// <summary>Maximum queued bytes; further publishes fail with Overloaded.</summary>
    public required long MaxPendingBytes { get; init; }

    /// <summary>Maximum queued batches; further publishes fail with Overloaded.</summary>
    public required int MaxPendingBatches { get; init; }

    /// <summary>Bytes written and flushed as one group. Bounds how long a batch waits for the group before it.</summary>
    public required long MaxGroupBytes { get; init; }

    /// <summary>The size of the partition's cache of recent batches.</summary>
    public required long TailCacheBytes { get; init; }

    /// <summary>The node's memory budget, which includes the tail cache.</summary>
    public required MemoryBudget Memory { get; init; }

    public DiskSpace Disk { get; init; } = DiskSpace.Unlimited;

    /// <summary>Idle time after which producer state expires (I3).</summary>
    public required (TimeSpan Idle, int Kept) Producers { get; init; }

    public required ReplicaOptions Replica { get; init; }

    /// <summary>An undeclared group that is unused for this long no longer holds back retention.</summary>
    public TimeSpan GroupIdleRetention { get; init; } = TimeSpan.MaxValue;

    /// <summary>The first offset of a newly created log: 0, or the leader's log start.</summary>
    public Offset FirstOffset { get; init; } = Offset.Zero;

    /// <summary>An offset known to be corrupt, regardless of what recovery finds, or None. Used only on open.</summary>
    public Offset KnownDamage { get; init; } = Offset.None;

    /// <summary>What the log held before the node restarted; null if the inventory does not list it. Used only on open.</summary>
    public InventoryEntry? Inventory { get; init; }

    /// <inheritdoc cref="PartitionLogOptions.IsInventoryLost"/>
    public bool IsInventoryLost { get; init; }

    /// <summary>Whether the log must list its pending files, and another replica can replace a missing one.</summary>
    public bool RequiresPendingLists => (Inventory is not null || IsInventoryLost) && Topic.ReplicationFactor > 1;

    /// <summary>Bound of the topic's segment size; see <see cref="BrokerOptions.MaxSegmentBytes"/>.</summary>
    public required int MaxSegmentBytes { get; init; }

    /// <summary>The time that the topic spent deleted, which does not count toward retention.</summary>
    public RetentionPause Pause { get; init; }

    /// <summary>
    /// Publishes routed with a lower partition count are rejected, because some keys have moved to added partitions. 0 if none moved.
    /// </summary>
    public int LeastKnownPartitions { get; init; }

    /// <summary>Whether this added partition must hold messages back because an ancestor may still accept its keys.</summary>
    public bool AwaitsParent { get; init; }

    /// <summary>These options for one partition of the topic.</summary>
    public PartitionLoopOptions For(TopicImage topic, PartitionIndex partition)
    {
        int least = 0;
        // added partitions have the highest indexes
        for (int i = topic.Partitions.Count - 1; i >= 0 && least == 0 && topic.Partitions[i].Origin is { } origin; i--)
        {
            // Without hash ranges, an addition moves keys out of every partition.
            least = origin.Parent == partition || topic.Settings.Partitioner != Partitioner.Ranges ? i + 1 : 0;
        }

        bool awaits = false;
        for (
            PartitionImage at = topic.Partitions[partition.Value];
            !awaits && at.Origin is { } origin;
            at = topic.Partitions[origin.Parent.Value]
        )
        {
            awaits = origin.End.IsNone;
        }

        return least > 0 || awaits ? this with { LeastKnownPartitions = least, AwaitsParent = awaits } : this;
    }

    public PartitionLogOptions ToLogOptions() =>
        new()
        {
            FirstOffset = FirstOffset,
            KnownEnd = Inventory?.End ?? Offset.Zero,
            IsInventoryLost = IsInventoryLost,
            IsCompacted = Topic.CleanupPolicy.Compacts(),
            SegmentBytes = SegmentBytesOf(Topic, MaxSegmentBytes),
            SegmentMillis = Math.Min(
                PerSegment(Topic, Topic.SegmentMillis, Topic.RetentionMillis, SmallestSegmentMillis),
                Topic.CleanupPolicy.Compacts() ? OrUnlimited(Topic.MaxCompactionLagMillis)
                    : Topic.Tiered ? Math.Max(OrUnlimited(Topic.LocalRetentionMillis), SmallestTieredSegmentMillis)
                    : long.MaxValue
            ),
            TailCacheBytes = TailCacheBytes,
            Memory = Memory,
            Disk = Disk,
            WriteThrough = Topic.FlushMode == TopicFlushMode.Flush,
        };

    public PartitionLogOptions ToLogOptions(BrokerEnvironment environment) =>
        ToLogOptions() with
        {
            Journal = environment.Journal!.Journal,
            AppendLimit = environment.StoredTime.AppendLimit,
            OnDamagedFile = path => DiskLog.FileDamaged(environment.Logger, path),
        };

    public static int SegmentBytesOf(TopicSettings topic, int maxSegmentBytes) =>
        (int)
            Math.Min(
                PerSegment(
                    topic,
                    PerSegment(topic, topic.SegmentBytes, topic.RetentionBytes, SmallestSegmentBytes),
                    topic.Tiered && topic.LocalRetentionBytes > 0 ? topic.LocalRetentionBytes : -1,
                    SmallestSegmentBytes
                ),
                maxSegmentBytes
            );

    public static LogCleanerOptions ToCleanerOptions(TopicSettings topic) =>
        new()
        {
            MinDirtyRatio = topic.MinCleanableDirtyRatio,
            TombstoneMillis = OrUnlimited(topic.DeleteRetentionMillis),
            MinLagMillis = OrUnlimited(topic.MinCompactionLagMillis),
            MaxLagMillis = OrUnlimited(topic.MaxCompactionLagMillis),
            MaxMergeSpanMillis = PerSegment(topic, long.MaxValue, topic.RetentionMillis, SmallestSegmentMillis),
        };

    private static long OrUnlimited(long millis) => millis < 0 ? long.MaxValue : millis;

    /// <summary>Caps a segment's size or age at a fraction of the retention limit, because retention deletes whole segments.</summary>
    private static long PerSegment(TopicSettings topic, long asked, long retention, long smallest) =>
        retention < 0 || !topic.CleanupPolicy.Deletes() ? asked : Math.Min(asked, Math.Max(retention / SegmentsPerRetention, smallest));
}
