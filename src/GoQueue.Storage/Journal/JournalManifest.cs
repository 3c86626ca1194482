using System.Buffers.Binary;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Journal;

/// <summary>Lists the journal files that a replay needs. It is replaced before a file receives its first frame.</summary>
/// <param name="Id">Random, and new in each process. Clients never see it, so a message cannot imitate a frame.</param>
/// <param name="Files">The number and the first frame's sequence of each file, oldest first.</param>
internal sealed record JournalManifest(Guid Id, int FileBytes, (int Number, long First)[] Files)
{
    public const string FileName = "manifest";
    public const string CopyName = "manifest-copy";

    private const int FilesAt = 20;
    private const int RowBytes = 12;
    private const int MaxFileBytes = 64 << 20;

    public static string NameOf(int number) => $"{number:D4}.frames";

    /// <summary>Returns null if the manifest and its copy are missing or corrupt.</summary>
    /// <param name="damaged">Called with the name of each file that cannot be used.</param>
    public static JournalManifest? TryLoad(ILogDirectory directory, Action<string> damaged)
    {
        foreach (string name in (string[])[FileName, CopyName])
        {
            if (TryParse(FramedFile.TryRead(new LogFolder(directory, default), name, FileKind.JournalManifest)) is { } manifest)
            {
                return manifest;
            }

            damaged(name);
        }

        return null;
    }

    public static JournalManifest? TryParse(ReadOnlySpan<byte> payload)
    {
        if (payload.Length < FilesAt || (payload.Length - FilesAt) % RowBytes != 0)
        {
            return null;
        }

        (int, long)[] files = new (int, long)[(payload.Length - FilesAt) / RowBytes];
        for (int i = 0; i < files.Length; i++)
        {
            ReadOnlySpan<byte> row = payload[(FilesAt + (i * RowBytes))..];
            files[i] = (BinaryPrimitives.ReadInt32BigEndian(row), BinaryPrimitives.ReadInt64BigEndian(row[4..]));
        }

        int fileBytes = BinaryPrimitives.ReadInt32BigEndian(payload[16..]);
        return fileBytes is > 0 and <= MaxFileBytes
            ? new JournalManifest(new Guid(payload[..16], bigEndian: true), fileBytes, files)
            : null;
    }

    public byte[] Encode()
    {
        byte[] payload = new byte[FilesAt + (Files.Length * RowBytes)];
        _ = Id.TryWriteBytes(payload, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(payload.AsSpan(16), FileBytes);
        for (int i = 0; i < Files.Length; i++)
        {
            Span<byte> row = payload.AsSpan(FilesAt + (i * RowBytes));
            BinaryPrimitives.WriteInt32BigEndian(row, Files[i].Number);
            BinaryPrimitives.WriteInt64BigEndian(row[4..], Files[i].First);
        }

        return payload;
    }

    /// <summary>Replaces the manifest and then its copy. No file changes in between, so after a crash either one is valid.</summary>
    public void Store(ILogDirectory directory, bool withCopy)
    {
        LogFolder folder = new(directory, default);
        byte[] payload = Encode();
        FramedFile.Replace(folder, FileName, FileKind.JournalManifest, payload);
        if (withCopy)
        {
            FramedFile.Replace(folder, CopyName, FileKind.JournalManifest, payload);
        }
    }
}
