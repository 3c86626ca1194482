using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;

namespace GoQueue.Storage;

/// <summary>Sizes and intervals of one partition log. Changed while running by <see cref="PartitionLog.Reconfigure"/>.</summary>
public sealed record PartitionLogOptions
{
    /// <summary>
    /// Bytes after which a new segment is begun. Default 64 MiB; 1 KiB to 1 GiB. Small ones make retention finer and cost flushes.
    /// </summary>
    public int SegmentBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>An upper bound of the times of all earlier appends, with which recovery dates the segments. Null uses the current time.</summary>
    public UnixMillis? AppendLimit { get; init; }

    /// <summary>Age of a segment's first batch, in milliseconds, after which a new segment is begun. Default 7 days, as Kafka's.</summary>
    public long SegmentMillis { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>
    /// Bytes of the log between index entries. Default 4 KiB, as in Kafka. It grows, up to 256 KiB, if the indexes of a full segment would
    /// exceed this log's share of <see cref="MemoryBudget.Indexes"/>.
    /// </summary>
    public int IndexIntervalBytes
    {
        get =>
            Math.Max(field, (int)Math.Min(256 << 10, SegmentBytes * 2L * Segments.SparseIndex.EntrySize / (Memory.Indexes.FairShare + 1)));
        init;
    } = 4096;

    /// <summary>Bytes of the newest batches kept in memory for tailing readers. Default 8 MiB; 0 turns the cache off.</summary>
    public long TailCacheBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// The memory budget that the tail caches of all logs on the node share. Unlimited by default. Read only when the log is opened.
    /// </summary>
    public MemoryBudget Memory { get; init; } = MemoryBudget.Unlimited;

    /// <summary>The node's disk. Preallocation and segment recycling stop when it is nearly full.</summary>
    public DiskSpace Disk { get; init; } = DiskSpace.Unlimited;

    /// <summary>The node's journal. A log that has used it needs it to recover. Read only when the log is opened.</summary>
    public SharedJournal? Journal { get; init; }

    /// <summary>
    /// Flushed bytes after which the checkpoint is written; recovery verifies about this much per partition after a crash. Default 16 MiB.
    /// </summary>
    public int CheckpointBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// The maximum number of unflushed bytes; the log flushes itself to stay within it. Recovery uses it to distinguish a torn tail from
    /// corruption. Default 32 MiB.
    /// </summary>
    public int UnflushedWindowBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// The maximum preallocation step of the active segment. Flushing a growing file costs twice as much (measured in
    /// docs/internals/formats/segment.md). The step doubles from the first one up to this value. Default 16 MiB; 0 disables preallocation.
    /// </summary>
    public int ReserveBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The first preallocation of a new log. It is small, because a node can have thousands of nearly empty logs.</summary>
    public int FirstReserveBytes { get; init; } = 4 * 1024;

    /// <summary>
    /// Whether a segment that retention retires is zeroed and used again as the next one, so that flushes only overwrite (ADR 0006). Costs
    /// one segment of disk per log. Default on.
    /// </summary>
    public bool RecycleSegments { get; init; } = true;

    /// <summary>
    /// Whether appends use direct I/O where supported (ADR 0012). Default on, for logs that flush before acknowledging. Turn it off for
    /// rarely flushed logs, whose appends would otherwise wait for the disk.
    /// </summary>
    public bool WriteThrough { get; init; } = true;

    /// <summary>The number of state snapshots to keep. Default 2, in case one is corrupt.</summary>
    public int StateSnapshots { get; init; } = 2;

    /// <summary>The start offset of a new log, for one that follows a received snapshot. Default 0. Ignored for an existing log.</summary>
    public Offset FirstOffset { get; init; } = Offset.Zero;

    /// <summary>
    /// An offset that the log is known to have reached. A log that ends earlier is corrupt, and continues here so that no offset is
    /// reused. Read only when the log is opened.
    /// </summary>
    public Offset KnownEnd { get; init; } = Offset.Zero;

    /// <summary>Whether the node has lost its inventory. The checks that only logs of earlier format levels skip then still apply.</summary>
    public bool IsInventoryLost { get; init; }

    /// <summary>Whether sealed segments may have gaps even if the state of compaction is missing. Read only when the log is opened.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>Whether recovery adds the epoch of every batch to the epoch list, for an owner that validates the epochs itself.</summary>
    public bool TrustsBatchEpochs { get; init; }

    /// <summary>Called once with the path of each small file that is found corrupt after the log was opened. Any thread may call it.</summary>
    public Action<string>? OnDamagedFile { get; init; }

    internal bool MayKeepSpare() => RecycleSegments && Disk.AllowsPreallocation(SegmentBytes);

    internal void Check()
    {
        Invariant.Check(SegmentBytes is >= 1024 and <= 1024 * 1024 * 1024, "segments have 1 KiB to 1 GiB");
        Invariant.Check(SegmentMillis > 0 && IndexIntervalBytes > 0 && TailCacheBytes >= 0, "intervals of a log are positive");
        Invariant.Check(FirstOffset >= Offset.Zero, "a log begins at an offset");
        Invariant.Check(
            CheckpointBytes > 0 && UnflushedWindowBytes > 0 && ReserveBytes >= 0 && StateSnapshots > 0,
            "sizes of a log are positive"
        );
    }

    internal long ReserveStepAt(long size) => Math.Clamp(size, Math.Min(FirstReserveBytes, ReserveBytes), ReserveBytes);
}
