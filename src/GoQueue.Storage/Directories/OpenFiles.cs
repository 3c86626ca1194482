using GoQueue.Platform;

namespace GoQueue.Storage.Directories;

/// <summary>
/// Limits a node's open file handles. Each file uses one handle, or two with direct writes. An idle file closes its handles and reopens
/// them on demand, so the process's handle limit does not limit the number of partitions.
/// </summary>
/// <param name="max">The maximum number of open files. Beyond it, the least recently used are closed.</param>
/// <remarks>
/// Thread-safe. This class's lock is innermost: no other lock is taken inside it. A file whose own lock is held is in use and is skipped,
/// so one file can safely trigger the closing of others.
/// </remarks>
public sealed class OpenFiles(int max)
{
    private int max = max;
    private readonly Lock gate = new();
    private readonly LinkedList<PhysicalLogFile> files = new(); // In the order in which they are considered for closing.

    /// <summary>An instance without a limit, for hosts with few files.</summary>
    public static OpenFiles Unlimited => new(int.MaxValue);

    public int Count
    {
        get
        {
            lock (gate)
            {
                return files.Count;
            }
        }
    }

    /// <summary>Changes the limit. Excess files are closed when other files are next opened.</summary>
    public void SetLimit(int count) => Volatile.Write(ref max, count);

    /// <summary>Invoked, from any thread, when no file handle is available even after closing idle files. It must return quickly.</summary>
    public Action? OnShortage { get; set; }

    /// <summary>Closes every file that was not used since the last call. Blocks, because unflushed writes are flushed first.</summary>
    public void CloseIdle() => Close(Count, keep: 0);

    /// <summary>Opens a file. If handles are exhausted, closes idle files and retries once.</summary>
    /// <exception cref="OutOfHandlesException">The retry also found no free handle.</exception>
    internal T Open<T>(string path, Func<T> open)
    {
        try
        {
            return open();
        }
        catch (IOException failure) when (NativeFiles.IsOutOfHandles(failure))
        {
            Close(2 * Count, keep: Count / 2);
        }

        try
        {
            return open();
        }
        catch (IOException failure) when (NativeFiles.IsOutOfHandles(failure))
        {
            OnShortage?.Invoke();
            throw new OutOfHandlesException(path, failure);
        }
    }

    internal void Add(LinkedListNode<PhysicalLogFile> file)
    {
        lock (gate)
        {
            files.AddLast(file);
        }
    }

    internal void Remove(LinkedListNode<PhysicalLogFile> file)
    {
        lock (gate)
        {
            files.Remove(file);
        }
    }

    /// <summary>Closes idle files if too many are open. Call it after opening a file.</summary>
    internal void Trim()
    {
        int count = Count;
        int most = Volatile.Read(ref max);
        if (count > most)
        {
            Close(2 * count, keep: most - (most / 8)); // Close an extra eighth, so that not every open triggers a trim.
        }
    }

    /// <summary>Closes idle files. A file used since it was last examined gets a second chance.</summary>
    private void Close(int looks, int keep)
    {
        for (; looks > 0 && Count > keep && Next() is { } file; looks--)
        {
            file.CloseIfIdle();
        }
    }

    private PhysicalLogFile? Next()
    {
        lock (gate)
        {
            if (files.First is not { } first)
            {
                return null;
            }

            files.RemoveFirst();
            files.AddLast(first);
            return first.Value;
        }
    }
}
