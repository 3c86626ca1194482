#pragma warning disable RS0030 // The only file system access below the server (docs/internals/architecture.md).
using System.IO.Enumeration;
using System.Text;
using GoQueue.Platform;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Storage.Directories;

/// <summary>A directory of the operating system, created with mode 0700 when missing.</summary>
public sealed class PhysicalLogDirectory : ILogDirectory
{
    private readonly OpenFiles files;
    private readonly List<PhysicalLogFile> named = []; // The files in use that still have a name. Also its own lock.

    /// <summary>Opens a directory without a limit on open files.</summary>
    public PhysicalLogDirectory(string path)
        : this(path, OpenFiles.Unlimited) { }

    /// <param name="path">Absolute or relative to the working directory at this moment.</param>
    /// <param name="files">Limits the open files of this directory and its subdirectories.</param>
    /// <exception cref="IOException">The path is a file, or cannot be created.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not create it.</exception>
    public PhysicalLogDirectory(string path, OpenFiles files)
        : this(System.IO.Path.GetFullPath(path), files, isDurable: true) { }

    private PhysicalLogDirectory(string path, OpenFiles files, bool isDurable)
    {
        this.files = files;
        Path = path;
        CreateDirectories(Path, isDurable);
    }

    public string Path { get; }

    public long AvailableBytes => new DriveInfo(Path).AvailableFreeSpace;

    public IReadOnlyList<LogDirectoryEntry> List()
    {
        // Each file costs one system call. A file that disappears during the listing (when a reader releases a deleted segment) has length
        // 0.
        List<LogDirectoryEntry> entries =
        [
            .. new FileSystemEnumerable<LogDirectoryEntry>(
                Path,
                static (ref FileSystemEntry entry) =>
                    new LogDirectoryEntry(entry.FileName.ToString(), entry.IsDirectory ? 0 : entry.Length, entry.IsDirectory),
                new EnumerationOptions { AttributesToSkip = 0, IgnoreInaccessible = false }
            ),
        ];
        entries.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return entries;
    }

    public bool Exists(string name) => System.IO.Path.Exists(Full(name));

    public ILogFile Create(string name) => OpenFile(name, FileMode.CreateNew, FileAccess.ReadWrite);

    public ILogFile Open(string name, bool writable) => OpenFile(name, FileMode.Open, writable ? FileAccess.ReadWrite : FileAccess.Read);

    public void Rename(string from, string to)
    {
        string source = Full(from);
        PhysicalLogFile[] replaced = KeepOpen(to);
        PhysicalLogFile[] moved = KeepOpen(from);
        try
        {
            if (Directory.Exists(source))
            {
                Directory.Move(source, Full(to));
            }
            else if (replaced.Length > 0)
            {
                NativeFiles.ReplaceOpenFile(source, Full(to));
            }
            else
            {
                File.Move(source, Full(to), overwrite: true);
            }
        }
        catch (IOException failure) when (NativeFiles.IsDiskFull(failure))
        {
            throw new DiskFullException(source, failure);
        }

        Forget(replaced);
        foreach (PhysicalLogFile file in moved)
        {
            file.Name = to;
            file.MayClose();
        }
    }

    public void Delete(string name)
    {
        PhysicalLogFile[] deleted = KeepOpen(name);
        if (deleted.Length > 0)
        {
            NativeFiles.DeleteOpenFile(Full(name));
        }
        else
        {
            File.Delete(Full(name));
        }

        Forget(deleted);
    }

    public void Sync() => Flush(Path);

    public bool CanSyncTree => NativeFiles.CanFlushFileSystem;

    public void SyncTree() => Flush(Path, isWholeFileSystem: true);

    public ILogDirectory Subdirectory(string name) => new PhysicalLogDirectory(Full(name), files, isDurable: false);

    public void DeleteSubdirectory(string name)
    {
        string path = Full(name);
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    public IDisposable Lock(string name)
    {
        string path = Full(name);
        SafeFileHandle handle;
        try
        {
            // FileShare.None takes an advisory lock that is released however the process exits. .NET skips it if locking is disabled or
            // unsupported; the explicit lock below covers those cases.
            handle = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException) when (File.Exists(path))
        {
            throw new DirectoryInUseException($"{Path} ({Holder(path)})");
        }

        bool isTaken;
        try
        {
            isTaken = NativeFiles.TryLock(handle);
        }
        catch (IOException failure)
        {
            handle.Dispose();
            throw new LockUnsupportedException(path, failure);
        }

        if (!isTaken)
        {
            handle.Dispose();
            throw new DirectoryInUseException($"{Path} ({Holder(path)})");
        }

        RandomAccess.SetLength(handle, 0);
        RandomAccess.Write(handle, Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"), 0);
        return handle;
    }

    /// <summary>Opens a handle to a file in this directory. Called on every open and reopen.</summary>
    internal SafeFileHandle OpenHandle(string name, FileMode mode, FileAccess access) =>
        File.OpenHandle(Full(name), mode, access, FileShare.ReadWrite | FileShare.Delete);

    internal long LengthOf(string name) => new FileInfo(Full(name)).Length;

    /// <summary>Stops tracking a file that was disposed or has lost its name.</summary>
    internal void Closed(PhysicalLogFile file)
    {
        lock (named)
        {
            named.Remove(file);
        }
    }

    /// <summary>Creates missing directories with mode 0700, optionally syncing each one's parent.</summary>
    private void CreateDirectories(string path, bool isDurable)
    {
        if (Directory.Exists(path))
        {
            return;
        }

        string? parent = System.IO.Path.GetDirectoryName(path);
        if (!string.IsNullOrEmpty(parent))
        {
            CreateDirectories(parent, isDurable);
        }

        try
        {
            FilePermissions.CreatePrivateDirectory(path);
        }
        catch (IOException failure) when (NativeFiles.IsDiskFull(failure))
        {
            throw new DiskFullException(path, failure);
        }

        if (isDurable && !string.IsNullOrEmpty(parent))
        {
            Flush(parent);
        }
    }

    private void Flush(string path, bool isWholeFileSystem = false)
    {
        try
        {
            using SafeFileHandle? directory = files.Open(path, () => NativeFiles.OpenDirectory(path));
            if (directory is not null)
            {
                NativeFiles.FlushDirectory(directory, isWholeFileSystem);
            }
        }
        catch (IOException failure)
        {
            throw new FlushFailedException(path, failure);
        }
    }

    private static string Holder(string path)
    {
        string name = System.IO.Path.GetFileName(path);
        using SafeFileHandle? reader = NativeFiles.OpenUnlocked(path);
        if (reader is null)
        {
            return $"lock file {name} is held";
        }

        Span<byte> text = stackalloc byte[32];
        int length = RandomAccess.Read(reader, text, 0);
        return $"lock file {name} is held by process {Encoding.ASCII.GetString(text[..length]).Trim()}";
    }

    private PhysicalLogFile OpenFile(string name, FileMode mode, FileAccess access)
    {
        PhysicalLogFile file = new(this, name, mode, access, files);
        lock (named)
        {
            named.Add(file);
        }

        return file;
    }

    /// <summary>Pins the handles of files whose name is about to be replaced or deleted, so that their readers can continue.</summary>
    private PhysicalLogFile[] KeepOpen(string name)
    {
        PhysicalLogFile[] found;
        lock (named)
        {
            found = named.Exists(file => file.Name == name) ? [.. named.Where(file => file.Name == name)] : [];
        }

        return found.Length == 0 ? found : Array.FindAll(found, file => file.TryKeepOpen());
    }

    private void Forget(PhysicalLogFile[] nameless)
    {
        foreach (PhysicalLogFile file in nameless)
        {
            Closed(file);
        }
    }

    internal string Full(string name)
    {
        Core.Invariant.Check(
            name.Length > 0 && name is not "." and not ".." && !name.AsSpan().ContainsAny('/', '\\', '\0'),
            "a log directory is asked for plain names only"
        );
        return System.IO.Path.Join(Path, name);
    }
}
