using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Segments;

/// <summary>
/// A zero-filled, segment-sized file that is kept ready as the next segment. It is recycled from a retired segment, because flushing an
/// overwrite is much cheaper than flushing a growing file (docs/adr/0006-recycled-segments.md). Zeroing runs in the background and
/// completes before the file is named, so recovery sees ordinary preallocated space.
/// </summary>
/// <remarks>
/// <see cref="Prepare"/> runs on one background thread. The writer and readers call <see cref="TryTake"/> and <see cref="Offer"/>. The
/// spare is only an optimization: losing it never loses data.
/// </remarks>
internal sealed class SpareSegment(ILogDirectory directory)
{
    public const string FileName = "spare.zero";

    private const string Unfinished = FileName + FramedFile.TemporarySuffix;
    private const int StepBytes = 1024 * 1024;

    /// <summary>The bytes zeroed between flushes. Limits the disk queue ahead of the log's own flushes.</summary>
    private const int FlushEveryBytes = 4 * 1024 * 1024;

    private static readonly byte[] Zeros = new byte[StepBytes];

    private readonly Lock work = new(); // held while zeros are written
    private readonly Lock gate = new(); // Guards the flags. Lock order: work, then gate.
    private bool isReady = directory.Exists(FileName);
    private bool isPreparing;
    private bool isStopped;
    private bool hasRetiredFile; // a retired segment waits to be zeroed

    /// <summary>True if a retired segment is waiting to be zeroed and no preparation is running.</summary>
    public bool CanPrepare
    {
        get
        {
            lock (gate)
            {
                return hasRetiredFile && !isReady && !isPreparing && !isStopped;
            }
        }
    }

    /// <summary>
    /// Renames the spare to <paramref name="name"/>, the temporary name of a new segment. Returns false if there is no spare.
    /// </summary>
    public bool TryTake(string name)
    {
        lock (gate)
        {
            if (!isReady)
            {
                return false;
            }

            isReady = false;
            directory.Rename(FileName, name);
            return true;
        }
    }

    /// <summary>
    /// Offers a retired segment's file for recycling. It must already be renamed and have no readers. Returns false if it is not needed;
    /// the caller then deletes it.
    /// </summary>
    public bool Offer(string name)
    {
        lock (gate)
        {
            if (isReady || isPreparing || isStopped || hasRetiredFile)
            {
                return false;
            }

            directory.Rename(name, Unfinished);
            hasRetiredFile = true;
            return true;
        }
    }

    /// <summary>
    /// Zero-fills the offered file, if any, to <paramref name="length"/> bytes. Blocks on disk I/O. An error or a stop leaves no spare.
    /// </summary>
    /// <param name="most">Returns the current limit on bytes written between flushes.</param>
    /// <param name="disk">Checked at each step, because other partitions can extend their spares at the same time.</param>
    public void Prepare(long length, Func<int> most, DiskSpace disk)
    {
        lock (gate)
        {
            if (isReady || isPreparing || isStopped || !hasRetiredFile)
            {
                return;
            }

            isPreparing = true;
        }

        lock (work)
        {
            bool isDone = false;
            try
            {
                isDone = WriteZeros(length, most, disk);
            }
            catch (IOException)
            {
                // The disk is full or failing. The log reports that when its own writes are affected.
            }
            finally
            {
                Finish(isDone);
            }
        }
    }

    /// <summary>Deletes the spare unless it is wanted or is being prepared. Returns <paramref name="isWanted"/>.</summary>
    public bool KeepIf(bool isWanted)
    {
        lock (gate)
        {
            if (!isWanted && !isPreparing && (isReady || hasRetiredFile))
            {
                directory.Delete(isReady ? FileName : Unfinished);
                (isReady, hasRetiredFile) = (false, false);
            }

            return isWanted;
        }
    }

    /// <summary>Cancels and waits for any running preparation, and prevents new ones.</summary>
    public void Stop()
    {
        Volatile.Write(ref isStopped, true);
        lock (work)
        {
            // Taking the lock waits for Prepare, which checks isStopped at every step.
        }
    }

    private bool WriteZeros(long length, Func<int> most, DiskSpace disk)
    {
        using ILogFile file = directory.Open(Unfinished, writable: true);
        if (file.Length > length)
        {
            file.SetLength(length);
        }

        long unflushed = 0;
        for (long position = 0; position < length; )
        {
            if (Volatile.Read(ref isStopped))
            {
                return false;
            }

            int bound = Math.Min(FlushEveryBytes, most());
            int step = (int)Math.Min(Math.Min(StepBytes, bound), length - position);
            if (!disk.AllowsPreallocation(step))
            {
                file.SetLength(0);
                return false;
            }

            file.Write(position, Zeros.AsSpan(0, step));
            position += step;
            unflushed += step;
            if (unflushed >= bound)
            {
                file.Flush();
                unflushed = 0;
            }
        }

        file.Flush();
        return true;
    }

    private void Finish(bool isDone)
    {
        lock (gate)
        {
            isPreparing = false;
            hasRetiredFile = false; // After a failure, the next offer overwrites the file or the next startup removes it.
            if (isDone && !isStopped)
            {
                directory.Rename(Unfinished, FileName);
                isReady = true;
            }
        }
    }
}
