using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Pending;

/// <summary>Transfers a pending file from a backup to the restored log. The header's checksum covers the identity of the log.</summary>
public static class PendingFileOwner
{
    /// <summary>Durably rewrites the header of a verified file. Returns false if the file is truncated.</summary>
    public static bool TryChange(ILogDirectory directory, in PendingFileDescription described, LogIdentity owner)
    {
        string name = described.Name.ToString();
        using ILogFile file = directory.Open(name, writable: true);
        byte[] head = new byte[PendingLayout.HeaderSize];
        if (file.Read(0, head) != head.Length || !PendingLayout.TryReadHeader(head, file.Length, out PendingHeader header, out _))
        {
            return false;
        }

        byte[] blocks = new byte[header.BlockCount * PendingLayout.BlockSize];
        if (file.Read(header.BlocksAt, blocks) != blocks.Length)
        {
            return false;
        }

        file.Write(0, PendingLayout.WriteHeader(FramedFile.ChecksumSeed(owner, name), header, blocks));
        file.Flush();
        return true;
    }
}
