using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.Backups;

/// <summary>What remains of a log export. The client holds it as a page token, so the leader keeps no state between chunks.</summary>
/// <param name="Remaining">The offsets that have not been sent.</param>
/// <param name="StateAt">The offset of the state snapshot; None once it has been sent.</param>
/// <param name="Sent">The bytes sent of the snapshot or, after the snapshot, of the first of <paramref name="Files"/>.</param>
internal sealed record ExportPosition(
    LeaderEpoch Epoch,
    Offset LogStart,
    OffsetRange Remaining,
    Offset StateAt,
    long Sent,
    PendingFileDescription[] Files
)
{
    /// <summary>The offset of the state snapshot, also after it has been sent.</summary>
    public Offset Covered { get; init; } = Offset.None;

    public ReadOnlyMemory<byte> ToToken()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(Epoch.Value);
        to.WriteInt64(LogStart.Value);
        to.WriteInt64(Remaining.First.Value);
        to.WriteInt64(Remaining.End.Value);
        to.WriteInt64(StateAt.Value);
        to.WriteInt64(Sent);
        to.WriteInt32(Files.Length);
        Array.ForEach(Files, to.WriteFile);
        to.WriteInt64(Covered.Value);
        return to.WrittenMemory;
    }

    public static ExportPosition? Read(ReadOnlySpan<byte> token)
    {
        FieldReader from = new(token);
        ExportPosition position = new(
            new LeaderEpoch(from.ReadInt32()),
            new Offset(from.ReadNumber()),
            new OffsetRange(new Offset(from.ReadNumber()), new Offset(from.ReadNumber())),
            new Offset(from.ReadInt64()),
            from.ReadNumber(),
            new PendingFileDescription[from.ReadCount(BackupFrames.FileSize, int.MaxValue)]
        );
        for (int i = 0; i < position.Files.Length; i++)
        {
            position.Files[i] = from.ReadFile();
        }

        position = position with { Covered = new Offset(from.ReadInt64()) };
        return from.IsAtEnd ? position : null;
    }
}
