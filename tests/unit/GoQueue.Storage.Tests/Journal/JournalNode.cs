using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;

namespace GoQueue.Storage.Tests.Journal;

/// <summary>Three logs and their journal, used as a broker uses them, with a model of what each log must and may hold.</summary>
internal sealed class JournalNode(int seed = 0, JournalBugs bugs = JournalBugs.None)
{
    public const int LogCount = 3;

    private readonly List<byte[]>[] written =
    [
        [],
        [],
        [],
    ];
    private readonly int[] acknowledged = new int[LogCount];
    private int ids;
    private int batches;

    public VirtualDisk Disk { get; } = new(seed);

    public DiskSpace Space { get; init; } = DiskSpace.Unlimited;

    public JournalOptions Options { get; init; } =
        new()
        {
            MaxBytes = 64 << 10,
            DirectBytes = 1500,
            Bugs = bugs,
        };

    public SharedJournal Journal { get; private set; } = null!;

    public PartitionLog[] Logs { get; } = new PartitionLog[LogCount];

    public bool WritesCopies { get; init; }

    public int Frames { get; private set; }

    public VirtualLogDirectory JournalDirectory => (VirtualLogDirectory)Disk.Root.Subdirectory(SharedJournal.DirectoryName);

    private ILogDirectory Parent => Disk.Root.Subdirectory("partitions");

    public static LogIdentity Identity(int log) => Batches.Log with { Number = log };

    public ILogDirectory DirectoryOf(int log) => Parent.Subdirectory(Identity(log).ToString());

    /// <summary>Opens the first logs, and leaves the recovery of the others to the journal.</summary>
    public IReadOnlyList<Exception> Start(int opened = LogCount)
    {
        Journal = new SharedJournal(Disk.Root, Parent, Options, Space, () => new Guid(++ids, 0, 0, new byte[8]))
        {
            WritesCopies = () => WritesCopies,
        };
        Disk.Root.Sync();
        for (int log = 0; log < opened; log++)
        {
            Open(log);
        }

        return Journal.FinishRecovery(Enumerable.Range(opened, LogCount - opened).Select(Identity), Batches.Now);
    }

    public void Restart(CrashMode mode = CrashMode.DropUnflushed)
    {
        Disk.Crash(mode);
        Assert.Empty(Start());
    }

    public void Open(int log)
    {
        ILogDirectory directory = DirectoryOf(log);
        Parent.Sync();
        PartitionLogOptions options = new()
        {
            Journal = Journal,
            SegmentBytes = 8192,
            ReserveBytes = 2048,
            CheckpointBytes = 3000,
            TailCacheBytes = 0,
        };
        Logs[log] = PartitionLog.Open(directory, Identity(log), options, Batches.Now);
        Logs[log].Journal!.IsEnabled = true;
        Logs[log].Journal!.Owner = Logs[log];
    }

    public void Append(int log, int valueBytes = 100)
    {
        using SharedBuffer batch = Batches.Make(written[log].Count, valueBytes: valueBytes, seed: ++batches);
        written[log].Add(batch.Span.ToArray());
        Logs[log].Append([batch], Batches.Now);
    }

    /// <summary>Makes all appends durable, and acknowledges them.</summary>
    public void Commit()
    {
        Array.ForEach(Logs, static log => log.Journal!.TrySubmit());
        while (Journal.HasSubmitted)
        {
            Frames += Journal.WriteFrame([]) > 0 ? 1 : 0;
            Acknowledge();
        }

        foreach (PartitionLog log in Logs.Where(static log => log.FlushedOffset < log.EndOffset))
        {
            log.Flush();
            Acknowledge();
        }
    }

    public void Publish(params int[] logs)
    {
        Array.ForEach(logs, log => Append(log));
        Commit();
    }

    public List<JournalFlushCause> FlushDue()
    {
        List<JournalFlushCause> causes = [];
        while (Journal.TakeDueFlush() is { } due)
        {
            ((PartitionLog)due.Link.Owner!).Flush();
            causes.Add(due.Cause);
        }

        return causes;
    }

    public void Truncate(int log, int removed)
    {
        int end = Math.Max((int)Logs[log].StartOffset.Value, written[log].Count - removed);
        acknowledged[log] = Math.Min(acknowledged[log], end);
        Logs[log].TruncateTo(new Offset(end));
        written[log].RemoveRange(end, written[log].Count - end);
    }

    /// <summary>Replaces a log by an empty one of the same identity, as the rebuild of a replica does.</summary>
    public void Replace(int log)
    {
        Logs[log].Dispose();
        acknowledged[log] = 0;
        PartitionLog.Delete(Parent, Identity(log).ToString());
        written[log].Clear();
        Open(log);
    }

    public void Close()
    {
        Array.ForEach(Logs, static log => log.Close());
        Journal.Close();
    }

    /// <summary>Asserts that each log holds all acknowledged batches and only written ones. The model then follows the log.</summary>
    public void Verify(params int[] logs)
    {
        foreach (int log in logs.Length > 0 ? logs : [0, 1, 2])
        {
            Assert.Empty(Logs[log].CorruptRanges);
            int end = (int)Logs[log].EndOffset.Value;
            Assert.InRange(end, acknowledged[log], written[log].Count);
            written[log].RemoveRange(end, written[log].Count - end);
            Assert.Equal(written[log].Skip((int)Logs[log].StartOffset.Value), Logs[log].ReadAll(), static (a, b) =>
                a.AsSpan().SequenceEqual(b)
            );
            acknowledged[log] = (int)Logs[log].FlushedOffset.Value;
        }
    }

    private void Acknowledge()
    {
        for (int log = 0; log < LogCount; log++)
        {
            acknowledged[log] = Math.Max(acknowledged[log], (int)Logs[log].FlushedOffset.Value);
        }
    }
}
