namespace GoQueue.Storage.Directories;

/// <summary>
/// The only disk interface for rings 0-2. Names are plain file names within this directory. All operations are synchronous and may block. A
/// creation, rename or deletion is durable only after <see cref="Sync"/>.
/// </summary>
/// <remarks>
/// Throws <see cref="DiskFullException"/> if the disk is full (no part of the operation may be assumed written),
/// <see cref="FlushFailedException"/> if an fsync of a file or directory fails (fatal for that file: docs/internals/rules.md, storage rule
/// 2), and <see cref="IOException"/> otherwise. Thread-safe, but each file has one writer at a time.
/// </remarks>
public interface ILogDirectory
{
    /// <summary>The directory's path, for error messages and logs.</summary>
    string Path { get; }

    /// <summary>The free disk space in bytes.</summary>
    long AvailableBytes { get; }

    /// <summary>Entries in ordinal name order.</summary>
    IReadOnlyList<LogDirectoryEntry> List();

    bool Exists(string name);

    /// <summary>Creates a file that must not exist yet.</summary>
    ILogFile Create(string name);

    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    ILogFile Open(string name, bool writable);

    /// <summary>Moves a file or directory, replacing a file of the new name.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file if it exists.</summary>
    void Delete(string name);

    /// <summary>Makes creations, renames and deletions of entries durable.</summary>
    void Sync();

    /// <summary>Whether <see cref="SyncTree"/> works here.</summary>
    bool CanSyncTree => false;

    /// <summary>Makes all files and names under this directory durable, at the cost of flushing the whole file system.</summary>
    void SyncTree() => throw new NotSupportedException();

    /// <summary>The directory of that name, created when missing (durable after <see cref="Sync"/>).</summary>
    ILogDirectory Subdirectory(string name);

    /// <summary>Recursively deletes a directory if it exists.</summary>
    void DeleteSubdirectory(string name);

    /// <summary>Takes the exclusive lock file of that name until disposed.</summary>
    /// <exception cref="DirectoryInUseException">The lock is already held, by this or another process.</exception>
    /// <exception cref="LockUnsupportedException">The file system does not support locks.</exception>
    IDisposable Lock(string name);
}
