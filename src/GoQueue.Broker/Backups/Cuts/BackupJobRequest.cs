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

    /// <summary>Selects the newest backup at or before this time.</summary>
    public UnixMillis? At { get; init; }

    /// <summary>The only topic to restore, or the topic to erase.</summary>
    public string Topic { get; init; } = string.Empty;

    /// <summary>The name of the restored topic; empty keeps its name.</summary>
    public string NewName { get; init; } = string.Empty;

    /// <summary>Whether to claim the location even if its owner is still running. Also forces an undo or a promotion.</summary>
    public bool TakesOver { get; init; }

    /// <summary>Whether to go on without the partitions that are unavailable or damaged.</summary>
    public bool AllowsPartial { get; init; }

    /// <summary>Whether retention keeps the new backup.</summary>
    public bool Pins { get; init; }

    /// <summary>Whether a restore checks only the footers of tiered ranges.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Whether a job other than a restore only runs its checks.</summary>
    public bool IsPreview { get; init; }

    internal bool HasStandbyFields => Kind > BackupJobKind.Delete || IsPreview;

    internal bool IsReadOnly => IsPreview || Kind is BackupJobKind.DryRun or BackupJobKind.Verify;

    /// <summary>The name of the restored topic.</summary>
    internal string TargetName => NewName.Length > 0 ? NewName : Topic;

    internal bool HasOptions => Kind > BackupJobKind.DryRun || this != new BackupJobRequest(Kind, Url) { Backup = Backup, Job = Job };

    internal SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte((byte)Kind);
        to.WriteUtf8(Url);
        to.WriteUtf8(Backup);
        to.WriteGuid(Job);
        if (HasOptions)
        {
            to.WriteInt64(At?.Value ?? -1);
            Array.ForEach([Topic, NewName], to.WriteUtf8);
            Array.ForEach([TakesOver, AllowsPartial, Pins, IsQuick], to.WriteBoolean);
        }

        if (HasStandbyFields)
        {
            to.WriteBoolean(IsPreview);
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    internal static Result<BackupJobRequest> Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        BackupJobRequest request = new((BackupJobKind)from.ReadByte(), from.ReadUtf8()) { Backup = from.ReadUtf8(), Job = from.ReadGuid() };
        if (!from.IsAtEnd)
        {
            request = request with
            {
                At = from.ReadInt64() is >= 0 and long at ? new UnixMillis(at) : null,
                Topic = from.ReadUtf8(),
                NewName = from.ReadUtf8(),
                TakesOver = from.ReadBoolean(),
                AllowsPartial = from.ReadBoolean(),
                Pins = from.ReadBoolean(),
                IsQuick = from.ReadBoolean(),
                IsPreview = !from.IsAtEnd && from.ReadBoolean(),
            };
        }

        return from.IsAtEnd && Enum.IsDefined(request.Kind)
            ? request
            : new Error(ErrorCode.MalformedRequest, "the backup request is malformed");
    }
}
