using GoQueue.Core;

namespace GoQueue.Storage.Directories;

/// <summary>
/// Disk space or file handles are exhausted. Nothing counts as written, and the file length is unchanged. The condition is transient.
/// </summary>
public class DiskFullException : IOException
{
    public DiskFullException(string path, Exception? inner = null)
        : this(ErrorCode.DiskFull, $"no space left on the disk of {path}", inner) { }

    private protected DiskFullException(ErrorCode code, string message, Exception? inner)
        : base(message, inner) => Code = code;

    /// <summary>The error code for requests that fail because of this exception.</summary>
    public ErrorCode Code { get; }

    /// <summary>Omits the stack trace from logs, because the cause is in the environment and not in the code.</summary>
    public override string ToString() => Message;
}

/// <summary>The process has reached its limit of open files, even after closing idle ones.</summary>
public sealed class OutOfHandlesException(string path, Exception inner)
    : DiskFullException(
        ErrorCode.Overloaded,
        $"{path} cannot be opened: this process has reached its limit of open files and connections (ulimit -n)",
        inner
    );

/// <summary>An fsync failed, so the content on disk is unknown. The log stops and is recovered at the next startup.</summary>
public sealed class FlushFailedException(string path, Exception? inner = null)
    : IOException($"flush (fsync) of {path} failed; the log cannot be used until the node restarts", inner);

/// <summary>The data directory is locked by another process.</summary>
public sealed class DirectoryInUseException(string path) : IOException($"{path} is in use by another process");

/// <summary>The file system of the data directory has no locks: two processes could write the same files.</summary>
public sealed class LockUnsupportedException(string path, Exception cause)
    : IOException(
        $"{path} cannot be locked ({cause.Message}), and without a lock a second server could start on the same files. Use a "
            + "local disk, or mount the file system with lock support (for NFS, without nolock).",
        cause
    );

/// <summary>
/// The active segment was truncated externally and flushed data is missing. The log stops; reopening it finds and marks the lost range.
/// </summary>
/// <param name="at">The first offset that is lost.</param>
public sealed class DamagedLogException(string path, Offset at, string detail) : IOException($"{path} is corrupt at offset {at}: {detail}")
{
    /// <summary>The first offset that is lost.</summary>
    public Offset At { get; } = at;
}

/// <summary>The log rejects all operations after a failed flush or write, until it is reopened.</summary>
public sealed class LogFailedException(string path, Exception cause)
    : IOException($"the log in {path} stopped after a failure and must be reopened: {cause.Message}", cause);

/// <summary>A file has a format version that is no longer supported. Nothing was changed.</summary>
public sealed class OlderFormatException(string path, int version, int supported)
    : IOException(
        $"{path} has format version {version}, a pre-release format, and this program supports version {supported}: move the directory "
            + "away and start with an empty one"
    );

/// <summary>A file was written by a newer version of the format than this program reads.</summary>
public sealed class NewerFormatException(string path, int version, int supported)
    : IOException($"{path} has format version {version} and this program supports up to {supported}; start the newer version again");

/// <summary>A pending file is corrupt. Its content is available from the other replicas.</summary>
public sealed class DamagedPendingException(string path, string detail) : IOException($"{path} is corrupt: {detail}");
