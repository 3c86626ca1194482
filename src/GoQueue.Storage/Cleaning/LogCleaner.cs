using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Cleaning;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <summary>The status of a <see cref="LogCleaner"/> after a call.</summary>
public enum CleanerStatus
{
    /// <summary>There is not enough to compact.</summary>
    Idle = 0,

    /// <summary>A pass is in progress: call <see cref="LogCleaner.Work"/> again.</summary>
    Working = 1,

    /// <summary>The writer must call <see cref="LogCleaner.Swap"/> before the pass can continue.</summary>
    ReadyToSwap = 2,

    /// <summary>
    /// A batch could not be read; see <see cref="LogCleaner.Problem"/>. Nothing is compacted until the log is opened again.
    /// </summary>
    Blocked = 3,
}

/// <summary>
/// Compacts a log's sealed segments by copying the surviving records to new files and swapping them in. Offsets are preserved, the active
/// segment is never modified, and readers continue with their open files. A pass maps each key in the dirty part to its latest offset,
/// until the key map is full, and then copies everything up to that point.
/// </summary>
/// <remarks>
/// <see cref="TryBegin"/> and <see cref="Work"/> run on one thread at a time, concurrently with the log's writer. Only the writer calls
/// <see cref="Swap"/>. If retention or truncation removes a segment during a pass, its group is abandoned. Records without a key are kept.
/// All work stops once the log has failed, because recovery may have to finish a swap and must find the compacted file that the intent
/// refers to.
/// </remarks>
public sealed class LogCleaner(PartitionLog log, LogCleanerOptions options) : IDisposable
{
    private const int SmallDivisor = 8;

    private Pass? pass;
    private bool hasMore;

    /// <summary>A change takes effect with the next pass.</summary>
    public LogCleanerOptions Options { get; set; } = options;

    /// <summary>The error that blocks compaction.</summary>
    public Error? Problem { get; private set; }

    /// <summary>
    /// Starts a pass if the dirty ratio, the maximum lag or expired tombstones justify it. Returns <c>Idle</c> otherwise, or if
    /// the log has failed.
    /// </summary>
    /// <param name="notBeyond">Records from here on are not compacted (high watermark, last stable offset).</param>
    /// <param name="now">Wall-clock time.</param>
    /// <param name="isAborted">
    /// Returns true if a batch before <paramref name="notBeyond"/> belongs to an aborted transaction. Its records are removed and do not
    /// supersede older values. Null if there are no such batches.
    /// </param>
    public CleanerStatus TryBegin(Offset notBeyond, UnixMillis now, BatchCondition? isAborted = null)
    {
        if (Problem is not null)
        {
            return CleanerStatus.Blocked;
        }

        if (log.IsFailed)
        {
            DiscardPass();
            return CleanerStatus.Idle;
        }

        if (pass is not null)
        {
            return pass.IsWaiting ? CleanerStatus.ReadyToSwap : CleanerStatus.Working;
        }

        CleanerState state = CleanerState.Load(log.Directory);
        Segment[] cleanable =
        [
            .. log.CleanableSegments(notBeyond).TakeWhile(segment => segment.End <= state.CleanedUpTo || HasMinLag(segment, now)),
        ];
        long dirty = cleanable.Where(segment => segment.End > state.CleanedUpTo).Sum(segment => segment.Size);
        long all = cleanable.Sum(segment => segment.Size);
        bool hasDueTombstones =
            state.HasTombstones
            && state.CleanedUpTo > Offset.Zero
            && state.TombstoneHorizon(now, Options.TombstoneMillis) == state.CleanedUpTo;
        bool isOverdue = Array.Exists(cleanable, segment => segment.End > state.CleanedUpTo && HasMaxLag(segment, now));
        bool isWorthIt = all > 0 && (hasMore || isOverdue || (dirty > 0 && dirty >= Options.MinDirtyRatio * all) || hasDueTombstones);
        if (!isWorthIt)
        {
            return CleanerStatus.Idle;
        }

        hasMore = false;
        pass = new Pass(log, Options, state, cleanable, now, isAborted ?? (static (in _) => false));
        return CleanerStatus.Working;
    }

    /// <summary>
    /// Starts a pass that drops released records, in place of any unfinished one. It also merges the small segments that earlier passes
    /// have left. Returns <c>Idle</c> if no segment justifies a copy.
    /// </summary>
    /// <param name="committed">Only segments that end by this offset are copied.</param>
    public CleanerStatus TryBeginFreeing(ReleasedOffsets released, Offset committed, UnixMillis now)
    {
        DiscardPass();
        Segment[] chosen = Array.FindAll(log.IsFailed ? [] : log.CleanableSegments(committed), segment =>
            released.Justifies(segment, segment.End)
            || (segment.BaseOffset < released.End && segment.Size < log.SegmentBytes / SmallDivisor)
        );
        if (Problem is not null || !Array.Exists(chosen, segment => released.Justifies(segment, segment.End)))
        {
            return Problem is null ? CleanerStatus.Idle : CleanerStatus.Blocked;
        }

        pass = new Pass(log, Options, chosen, now, released);
        return CleanerStatus.Working;
    }

    /// <summary>
    /// Continues the pass until about <paramref name="budgetBytes"/> have been read, a swap is due, or the pass is complete.
    /// </summary>
    /// <exception cref="DiskFullException">The pass is abandoned and the log is unchanged.</exception>
    /// <exception cref="IOException">Reading or writing failed. The pass is abandoned.</exception>
    public CleanerStatus Work(long budgetBytes)
    {
        if (Problem is not null)
        {
            return CleanerStatus.Blocked;
        }

        if (pass is null || log.IsFailed)
        {
            DiscardPass();
            return CleanerStatus.Idle;
        }

        try
        {
            CleanerStatus status = pass.Work(budgetBytes);
            if (status == CleanerStatus.Blocked)
            {
                Problem = pass.Problem;
            }

            if (status is CleanerStatus.Idle or CleanerStatus.Blocked)
            {
                DiscardPass();
            }

            return status;
        }
        catch (IOException)
        {
            DiscardPass();
            throw;
        }
    }

    /// <summary>Replaces the source segments with the compacted file, or records the completed pass. Writer only.</summary>
    /// <exception cref="DiskFullException">The pass is abandoned and the log is unchanged.</exception>
    /// <exception cref="IOException">The disk failed; the log has failed.</exception>
    public void Swap()
    {
        if (pass is not { IsWaiting: true })
        {
            return;
        }

        try
        {
            bool isGoingOn = pass.TrySwap();
            hasMore = pass.HasMore;
            if (!isGoingOn)
            {
                DiscardPass(); // The pass is complete, or a source segment has been removed.
            }
        }
        catch (IOException)
        {
            DiscardPass();
            throw;
        }
    }

    /// <summary>Makes the next <see cref="TryBegin"/> start a pass at any dirty ratio.</summary>
    public void RequestPass() => hasMore = true;

    public void Dispose() => DiscardPass();

    private bool HasMinLag(Segment segment, UnixMillis now)
    {
        if (Options.MinLagMillis == 0)
        {
            return true;
        }

        if (segment.LastArrival.IsNone)
        {
            segment.LastArrival = now; // The index was lost. Counting from now never compacts too early.
        }

        return now.Value - segment.LastArrival.Value >= Options.MinLagMillis;
    }

    /// <summary>A segment of unknown age counts as overdue.</summary>
    private bool HasMaxLag(Segment segment, UnixMillis now) =>
        Options.MaxLagMillis != long.MaxValue
        && (segment.FirstArrival.IsNone || now.Value - segment.FirstArrival.Value >= Options.MaxLagMillis);

    private void DiscardPass()
    {
        pass?.Dispose();
        pass = null;
    }
}
