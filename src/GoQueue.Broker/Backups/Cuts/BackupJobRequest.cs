using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Starts a backup or a restore, or waits for it.</summary>
/// <param name="Url">Empty selects the continuous backup.</param>
public sealed record BackupJobRequest(BackupJobKind Kind, string Url)
{
    /// <summary>The backup to restore; empty for the newest.</summary>
    public string Backup { get; init; } = string.Empty;

    /// <summary>The job of an earlier response. A controller that does not know the job starts it again.</summary>
    public Guid Job { get; init; }

    internal SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte((byte)Kind);
        to.WriteUtf8(Url);
        to.WriteUtf8(Backup);
        to.WriteGuid(Job);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    internal static Result<BackupJobRequest> Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        BackupJobRequest request = new((BackupJobKind)from.ReadByte(), from.ReadUtf8()) { Backup = from.ReadUtf8(), Job = from.ReadGuid() };
        return from.IsAtEnd && Enum.IsDefined(request.Kind)
            ? request
            : new Error(ErrorCode.MalformedRequest, "the backup request is malformed");
    }
}
