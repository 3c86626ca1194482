using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Snapshots;

/// <summary>
/// The partition state at one offset. Any thread may write it while the live state keeps changing
/// (docs/internals/formats/partition-state.md).
/// </summary>
public sealed class StateSnapshot
{
    private readonly Offset unknownFrom;
    private readonly IReadOnlyList<Section> sections;

    internal StateSnapshot(Offset unknownFrom, IReadOnlyList<Section> sections)
    {
        this.unknownFrom = unknownFrom;
        this.sections = sections;
    }

    /// <summary>The canonical bytes: equal states give equal ones. Call it once.</summary>
    public ReadOnlyMemory<byte> Write() => Write(new ArrayBufferWriter<byte>());

    /// <summary>Writes the canonical bytes into the caller's buffer. Call once.</summary>
    /// <param name="to">An empty buffer.</param>
    public ReadOnlyMemory<byte> Write(ArrayBufferWriter<byte> to)
    {
        to.WriteInt16(SnapshotLayout.Magic);
        to.WriteByte(SnapshotLayout.Kind);
        to.WriteByte(SnapshotLayout.Version);
        to.WriteUInt32(0); // placeholder for the checksum
        to.WriteInt64(unknownFrom.Value);
        to.WriteInt32(sections.Count);
        foreach (Section section in sections)
        {
            to.WriteInt16(section.Number);
            to.WriteInt16(section.Version);
            to.WriteInt64(section.FoldedTo.Value);
            int lengthAt = to.WrittenCount;
            to.WriteInt32(0);
            section.Write(to);
            BinaryPrimitives.WriteInt32BigEndian(Written(to)[lengthAt..], to.WrittenCount - lengthAt - sizeof(int));
        }

        BinaryPrimitives.WriteUInt32BigEndian(
            Written(to)[SnapshotLayout.ChecksumAt..],
            Crc32C.Compute(to.WrittenSpan[SnapshotLayout.ChecksummedFrom..])
        );
        return to.WrittenMemory;
    }

    private static Span<byte> Written(ArrayBufferWriter<byte> writer) => MemoryMarshal.AsMemory(writer.WrittenMemory).Span;

    /// <param name="FoldedTo">The section covers the log below this offset; replay starts here.</param>
    internal readonly record struct Section(short Number, short Version, Offset FoldedTo, Action<IBufferWriter<byte>> Write);
}
