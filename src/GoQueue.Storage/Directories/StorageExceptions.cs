using GoQueue.Core;

namespace GoQueue.Storage.Directories;

/// <summary>There is no room, on the disk or for another open file. Nothing counts as written; the file is as long as it was. It passes.</summary>
public class DiskFullException : IOException
{
    public DiskFullException(string path, Exception? inner = null)
        : this(ErrorCode.DiskFull, $"no space left on the disk of {path}", inner)
    {
    }

    private protected DiskFullException(ErrorCode code, string message, Exception? inner)
        : base(message, inner) => Code = code;

    /// <summary>What a request is told that could not be done for it.</summary>
    public ErrorCode Code { get; }
}

/// <summary>The system lets this process open no more files, although it closed those that nobody uses.</summary>
public sealed class OutOfHandlesException(string path, Exception inner)
    : DiskFullException(ErrorCode.Overloaded,
        $"{path} cannot be opened: this process has reached its limit of open files and connections (ulimit -n)", inner);

/// <summary>A flush failed: what the device holds is unknown. The log stops and goes through recovery at the next start.</summary>
public sealed class FlushFailedException(string path, Exception? inner = null) : IOException(
    $"flush (fsync) of {path} failed; the log cannot be used until the node restarts", inner);

/// <summary>The data directory is locked by another process.</summary>
public sealed class DirectoryInUseException(string path) : IOException($"{path} is in use by another process");

/// <summary>The file system of the data directory has no locks: two processes could write the same files.</summary>
public sealed class LockUnsupportedException(string path, Exception cause) : IOException(
    $"{path} cannot be locked ({cause.Message}), and without a lock a second server could start on the same files. Use a "
        + "local disk, or mount the file system with lock support (for NFS, without nolock).", cause);

/// <summary>
/// Something else than the log cut short the file that it writes: what was flushed into it is not all there. The log stops; opening it again finds and marks what is lost.
/// </summary>
/// <param name="at">The first offset that is lost.</param>
public sealed class DamagedLogException(string path, Offset at, string detail) : IOException($"{path} is corrupt at offset {at}: {detail}")
{
    /// <summary>The first offset that is lost.</summary>
    public Offset At { get; } = at;
}

/// <summary>A log that met a failed flush or write earlier refuses further work until it is opened again.</summary>
public sealed class LogFailedException(string path, Exception cause)
    : IOException($"the log in {path} stopped after a failure and must be reopened: {cause.Message}", cause);

/// <summary>A file is of a version that this program does not read any more. Nothing was changed.</summary>
public sealed class OlderFormatException(string path, int version, int supported)
    : IOException(
        $"{path} has format version {version}, a pre-release format, and this program supports version {supported}: move the directory "
        + "away and start with an empty one");

/// <summary>A file was written by a newer version of the format than this program reads.</summary>
public sealed class NewerFormatException(string path, int version, int supported)
    : IOException($"{path} has format version {version} and this program supports up to {supported}; start the newer version again");

/// <summary>A file of long-pending state does not hold what was written to it. What it held is at the other replicas.</summary>
public sealed class DamagedPendingException(string path, string detail) : IOException($"{path} is corrupt: {detail}");
