using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Files;

/// <summary>
/// Stores a lower bound on the committed end offset, so that a restarted replica need not treat its whole log as uncommitted. A missing or
/// corrupt file reads as 0. It must be durable before older snapshots, or records that a snapshot covers, are removed.
/// </summary>
internal static class CommittedEndFile
{
    public const string FileName = "committed";

    public static Offset Load(LogFolder directory) =>
        FramedFile.TryRead(directory, FileName, FileKind.CommittedEnd) is { Length: sizeof(long) } payload
            ? Offset.Max(Offset.Zero, new Offset(BinaryPrimitives.ReadInt64BigEndian(payload)))
            : Offset.Zero;

    /// <exception cref="DiskFullException">The disk is full. The previous value remains.</exception>
    public static void Store(LogFolder directory, Offset end)
    {
        Span<byte> payload = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(payload, end.Value);
        FramedFile.Replace(directory, FileName, FileKind.CommittedEnd, payload);
    }

    /// <summary>Deletes the file after an unclean election has truncated committed records. The caller syncs the directory.</summary>
    public static void Forget(LogFolder directory) => directory.Delete(FileName);
}
