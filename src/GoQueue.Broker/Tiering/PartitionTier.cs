using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Transactions;
using GoQueue.Replication;
using GoQueue.Storage;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Relates one replica's local log to the ranges in the object store, and evicts local segments (ADR 0065). It never accesses the store.
/// Methods run on the partition loop unless they are marked as thread-safe; properties are thread-safe.
/// </summary>
internal sealed class PartitionTier(PartitionLog log, PartitionFold fold)
{
    /// <summary>A follower that lags the tiered end by less than this keeps its log, and copies the difference from the leader.</summary>
    public const long MaxCatchUpBytes = 256 << 20;

    /// <summary>How long eviction waits for a follower that restarts its log.</summary>
    private const long MaxHoldMillis = 60_000;

    /// <summary>
    /// On a full disk, an active segment of this size is sealed. A smaller one would not pay for the files of its successor.
    /// </summary>
    private const int MinSealedBytes = 16 << 10;

    private readonly List<(Offset At, Offset TieredEnd)> snapshots = []; // the first snapshot with each tiered end
    private long savedEnd;
    private long checkedEnd;
    private long evictableEnd;
    private Offset releasedEnd; // a full disk has lifted the local retention of the segments below this offset
    private bool wasDiskFull;
    private Offset? offered; // the lowest start that a follower was given during the current hold
    private UnixMillis? heldSince;

    public PartitionLog Log => log;

    public TierManifest Manifest => fold.Manifest;

    public TransactionPart Transactions => fold.Transactions;

    /// <summary>The tiered end offset in this replica's newest committed snapshot, as of the last maintenance pass.</summary>
    public Offset SavedEnd => new(Volatile.Read(ref savedEnd));

    /// <summary>The first offset that the leader offers to a follower that restarts its log.</summary>
    public Offset FirstOffered => Offset.Max(log.StartOffset, SavedEnd);

    /// <summary>Created when this replica first leads a tiered partition.</summary>
    public TierLeadership? Leadership { get; set; }

    /// <summary>The running check has verified the ranges between the first local offset and this offset.</summary>
    public Offset CheckedEnd => Offset.Max(log.StartOffset, new Offset(Volatile.Read(ref checkedEnd)));

    /// <summary>Whether an eviction waits for <see cref="EvictionChecks"/>.</summary>
    public bool WantsCheck => EvictableEnd > CheckedEnd;

    /// <summary>The offset up to which an eviction waits.</summary>
    public Offset EvictableEnd => new(Volatile.Read(ref evictableEnd));

    /// <summary>Makes the next pass treat the disk as full, even if another partition has freed some space by then. Thread-safe.</summary>
    public void NoteFullDisk() => Volatile.Write(ref wasDiskFull, true);

    /// <summary>Advances <see cref="CheckedEnd"/> if the range continues it. Thread-safe; a race only repeats a check.</summary>
    public void MarkReadable(OffsetRange range)
    {
        if (range.First <= CheckedEnd && CheckedEnd < range.End)
        {
            Volatile.Write(ref checkedEnd, range.End.Value);
        }
    }

    /// <summary>Discards the results of a check, so that a later eviction needs a new one. Thread-safe.</summary>
    /// <param name="postpones">Leaves the next check to the next maintenance pass.</param>
    public void EndCheck(bool postpones)
    {
        Volatile.Write(ref checkedEnd, 0);
        if (postpones)
        {
            Volatile.Write(ref evictableEnd, 0);
        }
    }

    /// <summary>
    /// Call before the log start offset is read. If a tiered log has lost its manifest, the log start offset must not rise to the first
    /// local offset, because retention would then delete the objects.
    /// </summary>
    public void Open(TopicSettings topic) =>
        log.TieredStart = topic.Tiered && log.TieredStart.Value == long.MaxValue ? Offset.Zero : log.TieredStart;

    /// <summary>Returns the lowest offset from which a follower may continue. Thread-safe.</summary>
    public Offset FirstServed(Offset followerEnd) =>
        followerEnd < SavedEnd && (followerEnd == Offset.Zero || log.EstimateBytes(followerEnd, SavedEnd) > MaxCatchUpBytes)
            ? FirstOffered
            : log.StartOffset;

    /// <summary>Returns whether a retained offset must be read from the store. Thread-safe.</summary>
    public bool IsRemote(Offset offset) => offset < log.StartOffset || offset < Manifest.LocalFrom;

    /// <summary>Forgets all snapshots, because the state was reloaded from the given one.</summary>
    public void Restored(Offset at, TierManifest manifest)
    {
        snapshots.Clear();
        Volatile.Write(ref savedEnd, 0);
        EndCheck(postpones: true);
        Saved(at, manifest);
    }

    public void Saved(Offset at, TierManifest manifest)
    {
        if (manifest.End != EndIn(at))
        {
            snapshots.Add((at, manifest.End));
        }

        KeepStart(manifest);
    }

    /// <summary>Takes a state snapshot for a backup, and returns its offset. </summary>
    public Offset SaveState(Offset committed)
    {
        fold.Save(committed);
        return log.EndOffset;
    }

    /// <summary>Lets the log start offset stay below the first local segment.</summary>
    public void KeepStart(TierManifest manifest) =>
        log.TieredStart = manifest.Last is null ? log.TieredStart : Offset.Min(log.TieredStart, manifest.Start);

    /// <summary>Returns where a follower with this snapshot starts its log, and delays the eviction of later segments.</summary>
    public Offset Offer(Offset snapshot)
    {
        Offset first = Offset.Max(log.StartOffset, EndIn(snapshot));
        offered ??= first;
        return first;
    }

    /// <summary>Returns the tiered end offset in the snapshot at an offset.</summary>
    public Offset EndIn(Offset snapshot)
    {
        int index = snapshots.Count - 1;
        while (index >= 0 && snapshots[index].At > snapshot)
        {
            index--;
        }

        return index < 0 ? Offset.Zero : snapshots[index].TieredEnd;
    }

    /// <summary>
    /// Deletes the segments that have exceeded the local retention, if a committed snapshot lists their ranges. A restart, a truncation
    /// and a rebuilt follower all begin with such a snapshot, so they find every evicted offset.
    /// </summary>
    public void Evict(PartitionLoopOptions options, ReplicaStatus status, UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        if (!topic.Tiered || status.Role == ReplicaRole.None || !fold.IsComplete)
        {
            return;
        }

        log.TieredStart = Offset.Zero; // the first segment no longer implies a start offset, so every promise must be stored
        log.PersistStart(status.PromisedStart, status.LogStart);
        log.SealAged(now);
        if (Interlocked.Exchange(ref wasDiskFull, false) || options.Disk.IsFull)
        {
            if (log.EstimateBytes(log.ActiveSegmentStart, log.EndOffset) >= MinSealedBytes)
            {
                log.SealExpired(0, -1, log.EndOffset, new UnixMillis(long.MaxValue / 2)); // only sealed segments can be evicted
            }

            releasedEnd = log.ActiveSegmentStart;
        }

        if (Manifest.End > SavedEnd)
        {
            AdvanceSavedEnd(status.HighWatermark);
        }

        Offset limit =
            options.Replica.Has(DeliberateBugs.EvictBeforeCommit) && Leadership is { } leadership
                ? Offset.Min(leadership.UploadingEnd, fold.PrepareDeletableEnd(status.HighWatermark))
                : SavedEnd;
        Offset end = Offset.Max(
            Offset.Min(limit, releasedEnd),
            log.FindExpired(topic.LocalRetentionMillis, topic.LocalRetentionBytes, HoldForFollower(limit, status, now), now)
        );
        Offset allowed = options.Replica.Has(DeliberateBugs.EvictBeforeCommit)
            ? end
            : RangeDeletionPolicy.EvictableEnd(end, SavedEnd, CheckedEnd);
        if (log.HasSegmentsBelow(allowed))
        {
            log.DeleteBelow(allowed);
        }

        Volatile.Write(ref evictableEnd, log.HasSegmentsBelow(end) ? end.Value : 0);
    }

    /// <summary>Requests a rebuild if an unclean election removed the upload records of evicted segments.</summary>
    public void CheckAfterTruncation(Offset logStart, bool isUnclean)
    {
        if (isUnclean && fold.IsComplete && log.TieredStart < log.StartOffset && Offset.Max(logStart, Manifest.End) < log.StartOffset)
        {
            log.IsStateCorrupt = true;
            log.RecordCorruption(log.StartOffset);
        }
    }

    /// <summary>Without a hold, a slow follower would find its start evicted after every restart of its log.</summary>
    private Offset HoldForFollower(Offset limit, in ReplicaStatus status, UnixMillis now)
    {
        heldSince ??= now;
        if (
            offered is { } first
            && status.View.InSyncCount < status.View.Replicas.Count
            && Math.Abs(now.Value - heldSince.Value.Value) < MaxHoldMillis
        )
        {
            return Offset.Min(limit, first);
        }

        offered = null;
        heldSince = null;
        return limit;
    }

    private void AdvanceSavedEnd(Offset highWatermark)
    {
        if (Manifest.End > EndIn(log.NewestStateUpTo(log.EndOffset)))
        {
            fold.Save(highWatermark);
        }

        log.PersistCommitted(highWatermark);
        Offset committed = log.NewestStateUpTo(log.CommittedEnd);
        Volatile.Write(ref savedEnd, EndIn(committed).Value);
        snapshots.RemoveRange(0, Math.Max(0, snapshots.FindLastIndex(snapshot => snapshot.At <= committed)));
    }
}
