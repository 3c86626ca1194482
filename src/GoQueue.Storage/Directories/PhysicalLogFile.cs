using GoQueue.Core.Scheduling;
using GoQueue.Platform;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Directories;

/// <summary>
/// An operating system file with positional I/O. Its handle is opened on demand and may be closed between uses (<see cref="OpenFiles"/>).
/// The handle stays open while writes are unflushed, because the kernel reports write errors only to open handles. It also stays open once
/// the file has no name by which to reopen it.
/// </summary>
internal sealed class PhysicalLogFile : ILogFile
{
    private readonly PhysicalLogDirectory directory;
    private readonly FileAccess access;
    private readonly OpenFiles files;
    private readonly LinkedListNode<PhysicalLogFile> listNode;
    private readonly Lock gate = new(); // Guards the fields below.
    private SafeFileHandle? handle;
    private DirectWriter? direct;
    private FlushFailedException? failure; // From a flush that no caller was waiting for.
    private int users;
    private bool isUsed; // Since the last idle check.
    private bool isDirty;
    private bool isKeptOpen;
    private bool isDisposed;
    private bool isDirectUnsupported;

    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    public PhysicalLogFile(PhysicalLogDirectory directory, string name, FileMode mode, FileAccess access, OpenFiles files)
    {
        this.directory = directory;
        this.access = access;
        this.files = files;
        Name = name;
        listNode = new LinkedListNode<PhysicalLogFile>(this);
        lock (gate)
        {
            TakeHandle(mode);
        }

        files.Trim();
    }

    /// <summary>The file name. Only the directory changes it, while the handle is pinned.</summary>
    public string Name { get; set; }

    public long Length
    {
        get
        {
            lock (gate)
            {
                if (handle is null && !isDisposed)
                {
                    return directory.LengthOf(Name); // Polled for every log, so avoid reopening the file.
                }
            }

            using Use use = new(this);
            return NativeFiles.TryGetLength(use.Handle) ?? RandomAccess.GetLength(use.Handle);
        }
    }

    public int Read(long position, Span<byte> destination)
    {
        using TimedRead timed = TimedRead.Begin();
        using Use use = new(this);
        int total = 0;
        while (total < destination.Length)
        {
            int read = RandomAccess.Read(use.Handle, destination[total..], position + total);
            if (read == 0)
            {
                break;
            }

            total += read;
        }

        return total;
    }

    public (int Start, int Length) ReadThrough(long position, int length, Span<byte> room)
    {
        using TimedRead timed = TimedRead.Begin();
        using Use use = new(this);
        return DirectReader.TryRead(use.Handle, position, length, room, out int start)
            ? (start, length)
            : (0, Read(position, room[..length]));
    }

    public void Write(long position, ReadOnlySpan<byte> data)
    {
        using Use use = new(this, isChange: true);
        direct?.InvalidateLastBlock();
        try
        {
            RandomAccess.Write(use.Handle, data, position);
        }
        catch (IOException full) when (NativeFiles.IsDiskFull(full))
        {
            throw new DiskFullException(Path, full);
        }
    }

    public void Write(long position, IReadOnlyList<ReadOnlyMemory<byte>> data)
    {
        using Use use = new(this, isChange: true);
        Write(use.Handle, position, data);
    }

    public void WriteThrough(long position, IReadOnlyList<ReadOnlyMemory<byte>> data)
    {
        using Use use = new(this, isChange: true);
        if (!TryWriteDirect(use.Handle, position, data))
        {
            Write(use.Handle, position, data);
        }
    }

    public void Reserve(long length)
    {
        using Use use = new(this, isChange: true);
        long current = RandomAccess.GetLength(use.Handle);
        if (length > current && !TryReserve(use.Handle, current, length))
        {
            SetLength(use.Handle, length);
        }
    }

    public void Flush()
    {
        lock (gate)
        {
            if (handle is null && failure is null && !isDisposed)
            {
                return; // it was flushed when it was closed
            }
        }

        using Use use = new(this, isChange: true);
        Flush(use.Handle);
        isDirty = false;
    }

    public void DropFromCache(long position, long length)
    {
        using Use use = new(this);
        NativeFiles.DropFromCache(use.Handle, position, length);
    }

    public void Prefetch(long position, long length)
    {
        using Use use = new(this);
        NativeFiles.BringIntoCache(use.Handle, position, length);
    }

    public void SetLength(long length)
    {
        using Use use = new(this, isChange: true);
        SetLength(use.Handle, length);
    }

    public void Dispose()
    {
        lock (gate)
        {
            if (isDisposed)
            {
                return;
            }

            isDisposed = true;
            if (users == 0)
            {
                CloseHandle();
            }
        }

        directory.Closed(this);
    }

    /// <summary>Opens and pins the handle before a deletion or rename. Returns false if the file is already gone.</summary>
    public bool TryKeepOpen()
    {
        try
        {
            lock (gate)
            {
                if (isDisposed)
                {
                    return false;
                }

                if (handle is null)
                {
                    TakeHandle(FileMode.Open);
                }

                isKeptOpen = true;
                return true;
            }
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Unpins the handle once the file has a name again.</summary>
    public void MayClose()
    {
        lock (gate)
        {
            isKeptOpen = false;
        }
    }

    /// <summary>
    /// Closes the file unless it was used since the last call. Flushes pending writes first; the next write or flush reports any failure.
    /// </summary>
    public void CloseIfIdle()
    {
        if (!gate.TryEnter())
        {
            return; // it is in use
        }

        try
        {
            bool wasUsed = isUsed;
            isUsed = false;
            if (wasUsed || users > 0 || isKeptOpen || handle is null || failure is not null)
            {
                return;
            }

            if (isDirty)
            {
                Flush(handle);
                isDirty = false;
            }

            CloseHandle();
        }
        catch (FlushFailedException refused)
        {
            failure = refused;
        }
        finally
        {
            gate.Exit();
        }
    }

    private string Path => directory.Full(Name);

    private SafeFileHandle Enter(bool isChange)
    {
        bool isOpened = false;
        SafeFileHandle entered;
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            if (isChange && failure is not null)
            {
                throw new FlushFailedException(Path, failure);
            }

            if (handle is null)
            {
                TakeHandle(FileMode.Open);
                isOpened = true;
            }

            users++;
            isUsed = true;
            isDirty |= isChange;
            entered = handle!;
        }

        if (isOpened)
        {
            files.Trim();
        }

        return entered;
    }

    private void Leave()
    {
        lock (gate)
        {
            users--;
            if (users == 0 && isDisposed)
            {
                CloseHandle();
            }
        }
    }

    private void TakeHandle(FileMode mode)
    {
        string path = Path;
        try
        {
            handle = files.Open(path, () => directory.OpenHandle(Name, mode, access));
        }
        catch (IOException full) when (NativeFiles.IsDiskFull(full))
        {
            throw new DiskFullException(path, full);
        }
        catch (DirectoryNotFoundException missing) when (mode == FileMode.Open)
        {
            throw new FileNotFoundException($"the directory of {path} is missing", path, missing);
        }

        isUsed = true;
        files.Add(listNode);
    }

    private void CloseHandle()
    {
        if (handle is not null)
        {
            direct?.Dispose();
            direct = null;
            handle.Dispose();
            handle = null;
            files.Remove(listNode);
        }
    }

    private void Write(SafeFileHandle file, long position, IReadOnlyList<ReadOnlyMemory<byte>> data)
    {
        direct?.InvalidateLastBlock();
        try
        {
            RandomAccess.Write(file, data, position);
        }
        catch (IOException full) when (NativeFiles.IsDiskFull(full))
        {
            throw new DiskFullException(Path, full);
        }
    }

    private bool TryWriteDirect(SafeFileHandle file, long position, IReadOnlyList<ReadOnlyMemory<byte>> data)
    {
        if (isDirectUnsupported)
        {
            return false;
        }

        try
        {
            direct ??= OpenDirect(file);
            isDirectUnsupported = direct?.TryWrite(position, data) != true;
            return !isDirectUnsupported;
        }
        catch (OutOfHandlesException)
        {
            return false; // Fall back to a buffered write for this call only.
        }
        catch (IOException full) when (NativeFiles.IsDiskFull(full))
        {
            direct?.InvalidateLastBlock();
            throw new DiskFullException(Path, full);
        }
    }

    private DirectWriter? OpenDirect(SafeFileHandle file) => files.Open(Path, () => DirectWriter.TryOpen(file));

    private bool TryReserve(SafeFileHandle file, long from, long length)
    {
        try
        {
            return NativeFiles.TryReserve(file, from, length);
        }
        catch (IOException full)
        {
            throw new DiskFullException(Path, full);
        }
    }

    private void SetLength(SafeFileHandle file, long length)
    {
        direct?.InvalidateLastBlock();
        try
        {
            RandomAccess.SetLength(file, length);
        }
        catch (IOException full) when (NativeFiles.IsDiskFull(full))
        {
            throw new DiskFullException(Path, full);
        }
    }

    private void Flush(SafeFileHandle file)
    {
        try
        {
            NativeFiles.Flush(file);
        }
        catch (IOException refused)
        {
            throw new FlushFailedException(Path, refused);
        }
    }

    /// <summary>Holds the handle for one operation.</summary>
    private readonly ref struct Use(PhysicalLogFile file, bool isChange = false) : IDisposable
    {
        public SafeFileHandle Handle { get; } = file.Enter(isChange);

        public void Dispose() => file.Leave();
    }

    /// <summary>Lets the watchdog detect that opening or reading the file hangs.</summary>
    private readonly struct TimedRead : IDisposable
    {
        public static TimedRead Begin()
        {
            TurnThreads.BeginRead();
            return default;
        }

        public void Dispose() => TurnThreads.EndRead();
    }
}
