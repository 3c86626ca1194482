using GoQueue.Core;

namespace GoQueue.Storage.Directories;

/// <summary>
/// An in-memory disk that distinguishes written from durable data and injects faults. It can crash at the nth operation, fail the nth
/// write, flush or read, fill up and flip bits. All randomness comes from the seed. Thread-safe.
/// </summary>
public sealed class VirtualDisk(int seed = 0)
{
    private readonly Random random = new(seed);
    private readonly VirtualDirectoryNode root = new();
    private int boot;
    private bool isCrashed;

    /// <summary>
    /// Operations that change something, counted from 1: create, write, reserve, set length, flush, rename, delete, sync.
    /// </summary>
    public long Operations { get; private set; }

    public long Writes { get; private set; }

    /// <summary>Flushes of files and syncs of directories.</summary>
    public long Flushes { get; private set; }

    public long Reads { get; private set; }

    /// <summary>
    /// The number of the operation that throws <see cref="VirtualCrashException"/>. A flush then has no effect; other operations are
    /// applied but not durable.
    /// </summary>
    public long? CrashAtOperation { get; set; }

    /// <summary>The flush or sync, by <see cref="Flushes"/>, that fails with <see cref="FlushFailedException"/>.</summary>
    public long? FailFlush { get; set; }

    /// <summary>Fails the flushes of the matching paths, so that a background flush cannot take the fault.</summary>
    public Predicate<string>? FailsFlushOf { get; set; }

    /// <summary>The write, by <see cref="Writes"/>, that fails with <see cref="IOException"/>.</summary>
    public long? FailWrite { get; set; }

    /// <summary>The read, by <see cref="Reads"/>, that fails with <see cref="IOException"/>.</summary>
    public long? FailRead { get; set; }

    /// <summary>The maximum total size of all files. Exceeding it throws <see cref="DiskFullException"/>.</summary>
    public long Capacity { get; set; } = long.MaxValue;

    /// <summary>Files whose path contains this text behave as if their volume were full.</summary>
    public string? FullVolume { get; set; }

    /// <summary>The root directory for the current boot. Get it again after a crash.</summary>
    public VirtualLogDirectory Root => new(this, root, "virtual:", boot);

    internal Lock Gate { get; } = new();

    internal long UsedBytes => root.UsedBytes();

    /// <summary>Simulates a crash: invalidates all handles and discards unflushed data according to the mode.</summary>
    public void Crash(CrashMode mode)
    {
        lock (Gate)
        {
            root.Crash(mode, random);
            boot++;
            isCrashed = false;
            CrashAtOperation = null;
        }
    }

    internal void CheckBoot(int handleBoot)
    {
        if (handleBoot != boot || isCrashed)
        {
            throw new VirtualCrashException();
        }
    }

    /// <summary>Counts an operation. Returns true if the disk should crash during it.</summary>
    internal bool Count(int handleBoot)
    {
        CheckBoot(handleBoot);
        Operations++;
        return Operations == CrashAtOperation;
    }

    internal void Die()
    {
        isCrashed = true;
        throw new VirtualCrashException();
    }

    internal void CountRead(string path)
    {
        if (++Reads == FailRead)
        {
            throw new IOException($"virtual read failure in {path}");
        }
    }

    internal void CountWrite(string path)
    {
        if (++Writes == FailWrite)
        {
            throw new IOException($"virtual write failure in {path}");
        }
    }

    internal void CheckCapacity(long more, string path)
    {
        if (
            more > 0
            && (
                (Capacity < long.MaxValue && UsedBytes + more > Capacity)
                || (FullVolume is { } full && path.Contains(full, StringComparison.Ordinal))
            )
        )
        {
            throw new DiskFullException(path);
        }
    }

    internal void CountFlush(string path, VirtualFileNode? file)
    {
        if (++Flushes == FailFlush || FailsFlushOf?.Invoke(path) is true)
        {
            file?.FailFlush(random);
            throw new FlushFailedException(path);
        }
    }
}
