using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>
/// Receives a pending file from another replica into the directory of a log that is about to be created. Disposal deletes an incomplete
/// file.
/// </summary>
public sealed class IncomingPendingFile : IDisposable
{
    private readonly LogFolder directory;
    private readonly PendingFileDescription described;
    private readonly string temporary;
    private readonly ILogFile file;

    /// <exception cref="DiskFullException">The disk is full.</exception>
    public IncomingPendingFile(ILogDirectory directory, LogIdentity identity, in PendingFileDescription described)
    {
        this.directory = new LogFolder(directory, identity);
        this.described = described;
        temporary = described.Name + FramedFile.TemporarySuffix;
        directory.Delete(temporary);
        file = directory.Create(temporary);
    }

    /// <summary>The number of bytes received, which is where the next chunk starts.</summary>
    public long Position { get; private set; }

    /// <summary>Returns true if an identical file was received earlier.</summary>
    public static bool Exists(ILogDirectory directory, LogIdentity identity, in PendingFileDescription described) =>
        directory.Exists(described.Name.ToString())
        && PendingFile.Open(new LogFolder(directory, identity), described.Name).Description == described;

    public void Write(ReadOnlySpan<byte> part)
    {
        file.Write(Position, part);
        Position += part.Length;
    }

    /// <summary>
    /// Verifies the whole file against its description and makes it durable under its final name. If it returns false, abandon the
    /// transfer.
    /// </summary>
    public bool TryComplete()
    {
        file.Flush();
        file.Dispose();
        directory.Rename(temporary, described.Name.ToString()); // Rename first, because the checksum covers the file name.
        PendingFile received = PendingFile.Open(directory, described.Name);
        bool isSound = received.Description == described && received.IsIntact();
        if (!isSound)
        {
            directory.Delete(described.Name.ToString());
        }

        directory.Sync();
        return isSound;
    }

    public void Dispose()
    {
        file.Dispose();
        directory.Delete(temporary);
    }
}
