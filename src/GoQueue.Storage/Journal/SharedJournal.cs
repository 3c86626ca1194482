using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Recovery;

namespace GoQueue.Storage.Journal;

/// <summary>
/// A redo log that makes the small appends of many logs durable with one fsync (docs/internals/formats/journal.md). It is read only to
/// recover a log that was not closed. Open the logs with <see cref="PartitionLogOptions.Journal"/>, call <see cref="FinishRecovery"/>, and
/// then <see cref="WriteFrame"/> whenever a <see cref="JournalLink"/> has submitted. Thread-safe; has no thread or clock of its own.
/// </summary>
/// <remarks>
/// Journaled batches also stay in memory until their segment is flushed. A full or failed journal therefore fails no append: the logs flush
/// their own segments. The journal files do not change while any log that may need them is unrecovered.
/// </remarks>
/// <param name="data">The parent of the journal's directory.</param>
/// <param name="logs">The parent of the logs' directories, which are named after their identities.</param>
/// <param name="newId">Returns a random id.</param>
public sealed class SharedJournal(ILogDirectory data, ILogDirectory logs, JournalOptions options, DiskSpace disk, Func<Guid> newId)
    : IDisposable
{
    public const string DirectoryName = "journal";

    private readonly Lock gate = new(); // held during all I/O on the journal files
    private readonly HashSet<LogIdentity> unrecovered = [];
    private volatile JournalFiles? files;
    private JournalReplay? replay;
    private bool hasListedLogs;
    private int attached;
    private volatile bool isFrozen = true;
    private volatile bool isFull;
    private volatile bool isStopped;

    public JournalOptions Options => options;

    /// <summary>Called when a disk error stops the journal until the next start. Must be fast.</summary>
    public Action<Exception>? OnFailure { get; init; }

    /// <summary>Called with the path of a journal file that a replay finds corrupt or missing. Must be fast.</summary>
    public Action<string>? OnDamage { get; init; }

    /// <summary>Returns whether the manifest and the markers are stored twice, which requires format level 3.</summary>
    public Func<bool> WritesCopies { get; init; } = static () => false;

    /// <summary>Whether appends can be journaled now.</summary>
    public bool IsAvailable => IsWritable && !disk.IsFull && BufferedBytes < options.BufferBytes;

    public bool HasSubmitted => Backlog.HasSubmitted;

    /// <summary>The memory of the batches that are not yet flushed to their segments.</summary>
    public long BufferedBytes => Backlog.BufferedBytes;

    public long SizeBytes => files?.SizeBytes ?? 0;

    internal JournalBacklog Backlog { get; } = new(options);

    private bool IsWritable => !isFrozen && !isFull && !isStopped;

    /// <summary>Recovers the remaining logs, and deletes the previous process's journal unless one of them still needs it.</summary>
    /// <param name="unopened">Every log on disk that is not open. None may be opened concurrently.</param>
    /// <returns>The errors of the logs that could not be recovered. Opening such a log retries.</returns>
    public IReadOnlyList<Exception> FinishRecovery(IEnumerable<LogIdentity> unopened, UnixMillis now)
    {
        ArgumentNullException.ThrowIfNull(unopened);
        Dictionary<LogIdentity, Exception> failures = [];
        foreach (LogIdentity identity in data.Exists(DirectoryName) ? unopened : [])
        {
            try
            {
                ILogDirectory directory = logs.Subdirectory(identity.ToString());
                directory.Sync(); // A marker that the previous process deleted must not reappear after a power loss.
                if (directory.List().Any(static entry => JournalMarker.TryParse(entry.Name) is not null))
                {
                    PartitionLog.Open(directory, identity, new PartitionLogOptions { Journal = this }, now).Dispose();
                }
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvariantViolationException)
            {
                failures.Add(identity, failure);
            }
        }

        lock (gate)
        {
            unrecovered.UnionWith(failures.Keys);
            hasListedLogs = true;
            ResumeIfRecovered();
        }

        return [.. failures.Values];
    }

    /// <summary>Writes and flushes one frame of submitted appends, which advances the flushed offsets of their logs.</summary>
    /// <param name="links">An empty list that receives the logs whose wait has ended.</param>
    /// <returns>The size of the batches that became durable; 0 if the logs must flush their segments instead.</returns>
    public int WriteFrame(List<JournalLink> links)
    {
        ArgumentNullException.ThrowIfNull(links);
        lock (gate)
        {
            int bytes = Backlog.TakeFrame(links);
            bool isDurable = false;
            try
            {
                if (bytes > 0 && IsWritable)
                {
                    isDurable = files!.TryWrite(links, Backlog.OldestNeeded);
                    isFull = !isDurable;
                }
            }
            catch (Exception failure) when (IsDiskFailure(failure) || failure is OutOfMemoryException)
            {
                Stop(failure);
            }

            foreach (JournalLink link in links)
            {
                link.FrameEnded(isDurable);
            }

            return isDurable ? bytes : 0;
        }
    }

    /// <summary>Returns the next log whose writer should call <see cref="PartitionLog.Flush"/>, or null.</summary>
    public (JournalLink Link, JournalFlushCause Cause)? TakeDueFlush() =>
        Backlog.TakeDue(IsWritable && !disk.IsFull ? files?.ReclaimBelow ?? 0 : long.MaxValue);

    /// <summary>Ages the entries, retries after a lack of space and deletes unused files. Call it once a second.</summary>
    /// <returns>False if further calls have no effect until the journal is used again.</returns>
    public bool Tick()
    {
        Backlog.Tick();
        lock (gate)
        {
            isFull = false;
            Attempt(() => unrecovered.RemoveWhere(identity => !logs.Exists(identity.ToString())));
            ResumeIfRecovered();
            bool isIdle = BufferedBytes == 0;
            if (IsWritable && (isIdle || disk.IsFull))
            {
                Attempt(() => files?.Shrink(Backlog.OldestNeeded, spares: disk.IsFull ? 0 : 1));
            }

            return !isIdle || isFrozen || isFull;
        }
    }

    /// <summary>Stops the journal, and deletes it if every log was closed cleanly.</summary>
    public void Close()
    {
        lock (gate)
        {
            Dispose();
            if (files is not null && !isFrozen && Volatile.Read(ref attached) == 0)
            {
                Attempt(DeleteFiles);
            }
        }
    }

    /// <summary>Stops the journal and keeps its files, as a crash does.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isStopped = true;
            files?.Dispose();
        }
    }

    /// <summary>Opens a log's files, after replaying its entries if it has a marker.</summary>
    internal static RecoveredLog Recover(LogFolder log, PartitionLogOptions options, UnixMillis now)
    {
        JournalMarker[] markers = [.. log.FileNames.Select(JournalMarker.TryParse).OfType<JournalMarker>().Distinct()];
        JournaledEnd end = new(options.KnownEnd, IsUncertain: false);
        foreach (JournalMarker marker in markers)
        {
            JournaledEnd found = options.Journal?.Replay(log, marker)
                ?? throw new IOException($"{log.Path} was not closed cleanly and cannot be opened without the journal of its node");
            end = new JournaledEnd(Offset.Max(end.End, found.End), end.IsUncertain || found.IsUncertain);
        }

        RecoveredLog recovered = LogOpener.Open(log, options, end, now);
        try
        {
            foreach (JournalMarker marker in markers)
            {
                marker.Delete(log);
            }
        }
        catch (IOException)
        {
            Array.ForEach(recovered.Segments, static segment => segment.Release());
            recovered.Checkpoint.Dispose();
            throw;
        }

        options.Journal?.Recovered(log.Identity);
        return recovered;
    }

    /// <summary>Returns the marker for a log that starts to use the journal, or null if the journal cannot be created.</summary>
    internal JournalMarker? TryAttach()
    {
        if (files is null)
        {
            lock (gate)
            {
                if (files is null && IsWritable)
                {
                    Attempt(CreateFiles);
                }
            }
        }

        if (files is not { } created)
        {
            return null;
        }

        Interlocked.Increment(ref attached);
        return new JournalMarker(created.Id, created.NextSequence);
    }

    internal void Submit(JournalLink link) => Backlog.Submit(link, files!);

    internal void Detached() => Interlocked.Decrement(ref attached);

    internal void Abandoned(LogIdentity identity)
    {
        lock (gate)
        {
            unrecovered.Add(identity);
            isFrozen = true;
            Detached();
        }
    }

    private JournaledEnd Replay(LogFolder log, JournalMarker marker)
    {
        JournalReplay index;
        lock (gate)
        {
            if (!data.Exists(DirectoryName))
            {
                OnDamage?.Invoke($"{data.Path}/{DirectoryName}");
                return new JournaledEnd(Offset.Zero, IsUncertain: true);
            }

            unrecovered.Add(log.Identity);
            isFrozen = true;
            index = replay ??= new JournalReplay(data.Subdirectory(DirectoryName), OnDamage);
        }

        return index.Apply(log, options.Has(JournalBugs.ReplayAfterTruncation) ? marker with { From = 0 } : marker);
    }

    private void Recovered(LogIdentity identity)
    {
        if (isFrozen)
        {
            lock (gate)
            {
                unrecovered.Remove(identity);
                ResumeIfRecovered();
            }
        }
    }

    private void ResumeIfRecovered()
    {
        if (isFrozen && hasListedLogs && unrecovered.Count == 0)
        {
            replay = null;
            isFrozen = false;
            if (files is null)
            {
                Attempt(DeleteFiles);
            }
        }
    }

    private void CreateFiles()
    {
        DeleteFiles();
        ILogDirectory directory = data.Subdirectory(DirectoryName);
        data.Sync();
        files = new JournalFiles(directory, newId(), options, disk, WritesCopies);
    }

    private void DeleteFiles()
    {
        if (data.Exists(DirectoryName))
        {
            data.DeleteSubdirectory(DirectoryName);
        }
    }

    private void Attempt(Action change)
    {
        try
        {
            change();
        }
        catch (DiskFullException)
        {
            isFull = true;
        }
        catch (Exception failure) when (IsDiskFailure(failure))
        {
            Stop(failure);
        }
    }

    private void Stop(Exception failure)
    {
        isStopped = true;
        OnFailure?.Invoke(failure);
    }

    /// <summary>Includes a simulated power loss, which must not end the thread that writes the journal.</summary>
    private static bool IsDiskFailure(Exception failure) => failure is IOException or UnauthorizedAccessException or VirtualCrashException;
}
