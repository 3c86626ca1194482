using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Tiering;

/// <summary>Folds the upload records into the manifest of the ranges in the object store.</summary>
public sealed class TierPart : IStatePart
{
    internal const short SectionNumber = 7;

    private volatile TierManifest manifest = TierManifest.Empty;

    internal TierPart() { }

    /// <summary>Includes an upload whose record is not committed yet. Thread-safe.</summary>
    public TierManifest Manifest => manifest;

    /// <summary>The last run of consecutive upload records. The manifest is committed once the high watermark reaches its end.</summary>
    public OffsetRange LastRecords { get; private set; }

    short IStatePart.Section => SectionNumber;

    short IStatePart.SectionVersion => 1;

    bool IStatePart.IsUnused => LastRecords.End == Offset.Zero;

    /// <summary>
    /// Returns the record that adds the manifest's last range, through which all earlier ranges can be found. An empty manifest detaches
    /// the partition from the store. The caller owns the buffer.
    /// </summary>
    public static SharedBuffer Record(TierManifest manifest, UnixMillis now)
    {
        ArrayBufferWriter<byte> value = new();
        TierManifest change = manifest.Last is { } last ? TierManifest.Empty.With(last, manifest.Start) : manifest;
        (change with { LocalFrom = manifest.LocalFrom }).Write(value);
        return StateRecord.Write(StateRecordTypes.RangeUploaded, now, value.WrittenSpan);
    }

    /// <summary>Returns the content of an upload record, which has only the added range; null for any other state record.</summary>
    public static TierManifest? ReadRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        FieldReader from = new(value);
        return ControlRecordKey.TryRead(key, out ControlRecordKey type) && type.Type == StateRecordTypes.RangeUploaded
            ? TierManifest.Read(ref from)
            : null;
    }

    bool IStatePart.Takes(short recordType) => recordType == StateRecordTypes.RangeUploaded;

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        // Only upload records change the manifest.
    }

    bool IStatePart.TryApply(in StateRecord record)
    {
        FieldReader from = new(record.Value);
        TierManifest change = TierManifest.Read(ref from);
        if (from.IsBroken || change.End > record.Offset || change.LocalFrom > change.End || change.Start > change.End)
        {
            return false;
        }

        manifest = change.Last is { } range ? manifest.With(range, change.Start) with { LocalFrom = change.LocalFrom } : TierManifest.Empty;
        LastRecords = new OffsetRange(LastRecords.End == record.Offset ? LastRecords.First : record.Offset, record.Offset.Next);
        return true;
    }

    Action<IBufferWriter<byte>> IStatePart.Freeze()
    {
        (TierManifest frozen, OffsetRange records) = (manifest, LastRecords);
        return to =>
        {
            to.WriteInt64(records.First.Value);
            to.WriteInt64(records.End.Value);
            frozen.Write(to);
        };
    }

    bool IStatePart.TryRead(short version, ReadOnlySpan<byte> section)
    {
        FieldReader from = new(section);
        LastRecords = new OffsetRange(new Offset(from.ReadNumber()), new Offset(from.ReadNumber()));
        manifest = TierManifest.Read(ref from);
        return from.IsAtEnd && LastRecords.First <= LastRecords.End && manifest.End <= LastRecords.End;
    }
}
