using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Partitions.Producers;

namespace GoQueue.Partitions.Snapshots;

/// <summary>
/// Reads a snapshot (table in docs/internals/formats/partition-state.md), of this format version or the one before, into an empty state.
/// Trusts nothing.
/// </summary>
internal static class SnapshotReader
{
    private const int SectionHead = 2 + 2 + 8 + 4;

    /// <param name="snapshot">The complete snapshot.</param>
    /// <param name="at">The offset up to which the snapshot covers the log.</param>
    /// <param name="into">The target state, which must be discarded after an error.</param>
    public static Error? Read(ReadOnlySpan<byte> snapshot, Offset at, PartitionState into)
    {
        FieldReader reader = new(snapshot);
        bool isOurs = reader.ReadInt16() == SnapshotLayout.Magic && reader.ReadByte() == SnapshotLayout.Kind;
        byte version = reader.ReadByte();
        uint checksum = reader.ReadUInt32();
        if (!isOurs || reader.IsBroken)
        {
            return Corrupt("it does not start with the magic of a partition snapshot");
        }

        if (version is not (SnapshotLayout.Version or SnapshotLayout.ProducersOnly))
        {
            return Corrupt($"it has format version {version}; this server supports {SnapshotLayout.Version}");
        }

        if (checksum != Crc32C.Compute(snapshot[SnapshotLayout.ChecksummedFrom..]))
        {
            return Corrupt("its checksum does not match");
        }

        if (version == SnapshotLayout.ProducersOnly)
        {
            into.ExpectSections(at, Offset.None); // this format predates state records
            return into.TryTakeSection(ProducerPart.SectionNumber, ProducerSection.WithAppendTimes, at, reader.ReadRest())
                ? null
                : Corrupt("its producer state is invalid");
        }

        Offset firstUnknown = new(reader.ReadInt64());
        if (firstUnknown < Offset.None || firstUnknown >= at)
        {
            return Corrupt($"it ends at {at} but refers to a record at {firstUnknown}");
        }

        into.ExpectSections(at, firstUnknown);
        short previous = 0;
        for (int left = reader.ReadCount(SectionHead, short.MaxValue); left > 0; left--)
        {
            short number = reader.ReadInt16();
            short sectionVersion = reader.ReadInt16();
            Offset foldedTo = new(reader.ReadNumber());
            ReadOnlySpan<byte> section = reader.ReadBlob(int.MaxValue);
            if (reader.IsBroken || number <= previous || foldedTo > at || !into.TryTakeSection(number, sectionVersion, foldedTo, section))
            {
                return Corrupt($"section {number}, version {sectionVersion}, is truncated, invalid or from a newer version");
            }

            previous = number;
        }

        return reader.IsAtEnd ? null : Corrupt("its sections do not match its length");
    }

    private static Error Corrupt(string reason) => new(ErrorCode.CorruptLog, "the partition snapshot cannot be used: " + reason);
}
