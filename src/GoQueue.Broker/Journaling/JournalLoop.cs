using System.Collections.Concurrent;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.Journaling;

/// <summary>
/// Drives the shared journal. A partition that has submitted an entry parks its turn without holding a thread. Each turn of this loop
/// writes one frame and resumes the partitions in it. The next frame accumulates during the fsync, so batching needs no timer.
/// </summary>
/// <remarks>
/// It also schedules the turns of partitions whose last write was journaled. Those turns do not wait for the disk, so running them just
/// before the frame saves a thread switch for each.
/// </remarks>
internal sealed class JournalLoop : ITurn, ITurnScheduler, IDisposable
{
    /// <summary>Bounds the requested segment flushes in flight, which compete with the frames for the disk.</summary>
    private const int BaseSegmentFlushes = 4;

    /// <summary>
    /// Each such part of the last frame allows one more. Under heavy load, a request waits for its partition's next frame, and a fixed
    /// number of requests would release less than the frames add.
    /// </summary>
    private const int FrameBytesPerSegmentFlush = 8 << 10;

    private static readonly Action<ILogger, Exception> LogStopped = LoggerMessage.Define(
        LogLevel.Error,
        new EventId(2301, "JournalStopped"),
        "The shared journal has stopped; partitions flush their own segments until the node restarts"
    );
    private static readonly Action<ILogger, Exception> LogUnrecovered = LoggerMessage.Define(
        LogLevel.Warning,
        new EventId(2302, "JournalUnrecovered"),
        "A partition could not be recovered from the journal; the journal is kept and not written until the partition opens or is deleted"
    );

    private readonly BrokerEnvironment environment;
    private readonly ILogDirectory partitions;
    private readonly Lock gate = new();
    private readonly List<JournalLink> ended = [];
    private readonly ConcurrentDictionary<string, bool> damagedFiles = new(StringComparer.Ordinal);
    private List<PartitionLoop> queued = [];
    private List<PartitionLoop> running = [];
    private bool isScheduled;
    private bool isDisposed;
    private bool isTickDue;
    private volatile ITimer? timer; // null while the journal is idle
    private int segmentFlushes;
    private volatile int maxSegmentFlushes = BaseSegmentFlushes;

    public JournalLoop(
        BrokerOptions options,
        BrokerEnvironment environment,
        IMetadataLog metadata,
        ILogDirectory data,
        ILogDirectory partitions
    )
    {
        this.environment = environment;
        this.partitions = partitions;
        Policy = new JournalPolicy(options.JournalMode, metadata, environment.Time);
        JournalOptions sizes = options.Journal with
        {
            BufferBytes = Math.Min(options.Journal.BufferBytes, environment.Memory.MaxBytes / 4),

            // The index of a replay takes up to three quarters of the size of a journal of small batches.
            MaxBytes = Math.Min(options.Journal.MaxBytes, Math.Max(environment.Memory.MaxBytes, 1 << 20)),
        };
        Journal = new SharedJournal(data, partitions, sizes, environment.Disk, environment.NewId)
        {
            OnFailure = failure =>
            {
                LogStopped(environment.Logger, failure);
                environment.Metrics.Journal.Failed();
            },
            OnDamage = LogDamageOnce,
            WritesCopies = () => metadata.Image.Level >= FeatureLevel.FileCopies,
        };
        environment.Metrics.Journal.Observe(Journal);
    }

    public SharedJournal Journal { get; }

    public JournalPolicy Policy { get; }

    /// <summary>Recovers the partitions on disk that the table has not opened. Call before the table follows the metadata.</summary>
    public void FinishRecovery(PartitionTable table)
    {
        UnixMillis now = UnixMillis.From(environment.Time);
        foreach (
            Exception failure in Journal.FinishRecovery(JournalRecovery.ListLogs(partitions, id => !table.TryGet(id, out _, out _)), now)
        )
        {
            LogUnrecovered(environment.Logger, failure);
        }
    }

    /// <summary>Returns whether a small write should be journaled now.</summary>
    public bool Accepts()
    {
        if (!Policy.WantsJournal)
        {
            return false;
        }

        StartTimer(); // even if the journal is unavailable, because a tick can change that
        return Journal.IsAvailable;
    }

    public void Schedule(ITurn turn)
    {
        lock (gate)
        {
            queued.Add((PartitionLoop)turn);
        }

        Wake();
    }

    /// <summary>Requests a turn. Call after submitting an entry.</summary>
    public void Wake()
    {
        lock (gate)
        {
            if (isScheduled)
            {
                return;
            }

            isScheduled = true;
        }

        environment.Committers.Schedule(this);
    }

    public void RunTurn()
    {
        RunPartitions();
        WriteFrame();
        if (Interlocked.Exchange(ref isTickDue, false) && Journal.Tick())
        {
            StartTimer();
        }

        RequestSegmentFlushes();
        lock (gate)
        {
            isScheduled = queued.Count > 0 || Journal.HasSubmitted || isTickDue;
            if (!isScheduled)
            {
                return;
            }
        }

        environment.Committers.Schedule(this);
    }

    /// <summary>Call when a requested segment flush has ended, whether or not it succeeded.</summary>
    public void SegmentFlushEnded()
    {
        Interlocked.Decrement(ref segmentFlushes);
        RequestSegmentFlushes();
    }

    /// <summary>Closes the journal. Close the partitions first.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            timer?.Dispose();
        }

        Journal.Close();
        Journal.Dispose();
    }

    private void LogDamageOnce(string path)
    {
        if (damagedFiles.TryAdd(path, true))
        {
            DiskLog.FileDamaged(environment.Logger, path);
        }
    }

    private void RunPartitions()
    {
        lock (gate)
        {
            (running, queued) = (queued, running);
        }

        foreach (PartitionLoop loop in running)
        {
            RunOrHandOver(loop, mayBlock: !loop.Flusher.IsNextTurnJournaled());
        }

        running.Clear();
    }

    private void WriteFrame()
    {
        long started = environment.Time.GetTimestamp();
        int bytes = Journal.WriteFrame(ended);
        maxSegmentFlushes = BaseSegmentFlushes + (bytes / FrameBytesPerSegmentFlush);
        if (bytes > 0)
        {
            environment.Metrics.Flushed(environment.Time.GetElapsedTime(started));
            environment.Metrics.Journal.FrameWritten(ended.Count, bytes);
            Policy.RecordWaiting(ended.Count + queued.Count); // a stale count is harmless
            StartTimer();
        }

        foreach (JournalLink link in ended)
        {
            RunOrHandOver((PartitionLoop)link.Owner!, mayBlock: bytes == 0);
        }

        ended.Clear();
    }

    private void RunOrHandOver(PartitionLoop loop, bool mayBlock)
    {
        if (mayBlock)
        {
            environment.Committers.Schedule(loop);
        }
        else
        {
            loop.RunTurn();
        }
    }

    private void RequestSegmentFlushes()
    {
        while (Volatile.Read(ref segmentFlushes) < maxSegmentFlushes && Journal.TakeDueFlush() is { } due)
        {
            Interlocked.Increment(ref segmentFlushes);
            environment.Metrics.Journal.FlushRequested(due.Cause);
            ((PartitionLoop)due.Link.Owner!).Flusher.RequestSegmentFlush();
        }
    }

    private void StartTimer()
    {
        if (timer is not null)
        {
            return;
        }

        lock (gate)
        {
            timer ??= isDisposed
                ? null
                : environment.Time.CreateTimer(_ => OnTimer(), null, TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    private void OnTimer()
    {
        lock (gate)
        {
            timer?.Dispose();
            timer = null;
            isTickDue = true;
        }

        Wake();
    }
}
