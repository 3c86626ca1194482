using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Tiering;
using GoQueue.Storage;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Lists what a backup holds of one partition: a committed snapshot, its pending files and tiered ranges, and the log after those ranges.
/// </summary>
internal sealed record PartitionCopy(ExportHead Head)
{
    public TopicPartition Partition => Head.Source;

    /// <summary>The epoch of the leader that made the copy.</summary>
    public LeaderEpoch Epoch { get; init; } = LeaderEpoch.None;

    /// <summary>The epoch of the last copied batch, by which a later leader detects that the copy diverges from its log.</summary>
    public LeaderEpoch LastEpoch { get; init; } = LeaderEpoch.None;

    /// <summary>
    /// Copies with the same lineage extend one log. It changes when the log is copied from its start, as after a compaction. Empty below
    /// format level 4, and encoded by the manifest or the peer message.
    /// </summary>
    public Guid Lineage { get; init; }

    /// <summary>A high watermark from before the cut's metadata was read.</summary>
    public Offset Mark { get; init; }

    /// <summary>The end of the restored log, at or after <see cref="Mark"/>.</summary>
    public Offset CutEnd { get; init; }

    /// <summary>The tiered ranges below this offset are in the backup's store.</summary>
    public Offset RangesEnd { get; init; }

    /// <summary>The snapshot's last range, whose footer leads to all earlier ranges; null if no range is retained.</summary>
    public TieredRange? LastRange { get; init; }

    public BackupPart[] State { get; init; } = [];

    public (PendingFileDescription File, BackupPart[] Parts)[] Files { get; init; } = [];

    /// <summary>Contiguous. The parts may start before the head's first offset and end after <see cref="CutEnd"/>.</summary>
    public (OffsetRange Offsets, BackupPart Part)[] Log { get; init; } = [];

    public Offset End => Log is [.., var last] ? last.Offsets.End : Head.First;

    /// <summary>The start of a search for a range. See also <see cref="StoredCut.ReadRangesAsync"/>.</summary>
    public TierManifest Ranges => LastRange is null ? TierManifest.Empty : TierManifest.Empty.With(LastRange, Head.LogStart);

    public bool HasReachedMark => End >= Mark && (LastRange is null || RangesEnd >= LastRange.End);

    public IEnumerable<BackupPart> Parts =>
        State.Concat(Files.SelectMany(static file => file.Parts)).Concat(Log.Select(static one => one.Part));

    public static PartitionCopy Empty(TopicPartition partition) =>
        new(new ExportHead(partition, Offset.Zero, new EpochStart(LeaderEpoch.None, Offset.Zero), Offset.Zero, Offset.None, default));

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteHead(Head);
        to.WriteInt32(Epoch.Value);
        to.WriteInt32(LastEpoch.Value);
        to.WriteInt64(Mark.Value);
        to.WriteInt64(CutEnd.Value);
        to.WriteInt64(RangesEnd.Value);
        to.WriteBoolean(LastRange is not null);
        LastRange?.Write(to);
        to.WriteList(State, part => part.Write(to));
        to.WriteList(Files, file =>
        {
            to.WriteFile(file.File);
            to.WriteList(file.Parts, part => part.Write(to));
        });
        to.WriteList(Log, batches =>
        {
            to.WriteInt64(batches.Offsets.First.Value);
            to.WriteInt64(batches.Offsets.End.Value);
            batches.Part.Write(to);
        });
    }

    public static PartitionCopy Read(ref FieldReader from) =>
        new(from.ReadHead())
        {
            Epoch = new LeaderEpoch(from.ReadInt32()),
            LastEpoch = new LeaderEpoch(from.ReadInt32()),
            Mark = new Offset(from.ReadNumber()),
            CutEnd = new Offset(from.ReadNumber()),
            RangesEnd = new Offset(from.ReadNumber()),
            LastRange = from.ReadBoolean() ? TieredRange.Read(ref from) : null,
            State = from.ReadList(BackupPart.Read),
            Files = from.ReadList(static (ref FieldReader item) => (item.ReadFile(), item.ReadList(BackupPart.Read))),
            Log = from.ReadList(
                static (ref FieldReader item) =>
                    (new OffsetRange(new Offset(item.ReadNumber()), new Offset(item.ReadNumber())), BackupPart.Read(ref item))
            ),
        };
}
