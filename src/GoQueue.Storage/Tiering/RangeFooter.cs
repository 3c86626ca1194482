using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;

namespace GoQueue.Storage.Tiering;

/// <summary>The index that follows the batches of a range object (docs/internals/formats/tiered-range.md).</summary>
/// <param name="Epochs">The leader epochs of the batches, preceded by the epoch of the record before the range if it is known.</param>
/// <param name="Aborted">Sorted by marker offset.</param>
/// <param name="Previous">The manifest before this range.</param>
public sealed record RangeFooter(
    LogIdentity Log,
    IReadOnlyList<RangeChunk> Chunks,
    IReadOnlyList<EpochStart> Epochs,
    IReadOnlyList<AbortedRange> Aborted,
    TierManifest Previous
)
{
    private const int Magic = 0x47515452; // "GQTR"
    private const byte Version = 1;
    private const int ChunkSize = 24;
    private const int EpochSize = 12;
    private const int AbortedSize = 32;

    public byte[] Write()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(Magic);
        to.WriteByte(Version);
        to.WriteGuid(Log.Owner);
        to.WriteInt32(Log.Number);
        to.WriteInt32(Chunks.Count);
        foreach (RangeChunk chunk in Chunks)
        {
            to.WriteInt64(chunk.End.Value);
            to.WriteInt64(chunk.MaxTimestamp.Value);
            to.WriteInt32(chunk.Length);
            to.WriteUInt32(chunk.Checksum);
        }

        to.WriteInt32(Epochs.Count);
        foreach (EpochStart epoch in Epochs)
        {
            to.WriteInt32(epoch.Epoch.Value);
            to.WriteInt64(epoch.StartOffset.Value);
        }

        to.WriteInt32(Aborted.Count);
        foreach (AbortedRange aborted in Aborted)
        {
            to.WriteInt64(aborted.Producer.Value);
            to.WriteInt64(aborted.First.Value);
            to.WriteInt64(aborted.Marker.Value);
            to.WriteInt64(aborted.Stable.Value);
        }

        Previous.Write(to);
        to.WriteInt32(to.WrittenCount + sizeof(int));
        return to.WrittenSpan.ToArray();
    }

    /// <summary>Returns null if the footer is malformed or has another version. The caller verifies the checksum.</summary>
    public static RangeFooter? Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        if (from.ReadInt32() != Magic || from.ReadByte() != Version)
        {
            return null;
        }

        LogIdentity log = new(from.ReadGuid(), from.ReadInt32());
        RangeFooter footer = new(log, ReadChunks(ref from), ReadEpochs(ref from), ReadAborted(ref from), TierManifest.Read(ref from));
        return from.ReadInt32() == bytes.Length && from.IsAtEnd && footer is { Chunks.Count: > 0, Epochs.Count: > 0 } ? footer : null;
    }

    /// <summary>Returns whether the footer agrees with the manifest's entry.</summary>
    public bool Describes(TopicPartition partition, TieredRange range) =>
        Log == LogIdentity.Of(partition)
        && Chunks[^1].End == range.End
        && Chunks[^1].Position + Chunks[^1].Length == range.DataBytes
        && (Previous.Last?.Number ?? 0) == range.Number - 1;

    private static RangeChunk[] ReadChunks(ref FieldReader from)
    {
        RangeChunk[] chunks = new RangeChunk[from.ReadCount(ChunkSize, int.MaxValue)];
        RangeChunk previous = default;
        for (int i = 0; i < chunks.Length && !from.IsBroken; i++)
        {
            int position = previous.Position + previous.Length;
            RangeChunk chunk = new(
                new Offset(from.ReadNumber()),
                new UnixMillis(from.ReadInt64()),
                position,
                from.ReadInt32(),
                from.ReadUInt32()
            );
            if (chunk.End <= previous.End || chunk.Length < RecordBatchLayout.HeaderSize || chunk.Length > int.MaxValue - position)
            {
                from.Break();
            }

            previous = chunks[i] = chunk;
        }

        return chunks;
    }

    private static EpochStart[] ReadEpochs(ref FieldReader from)
    {
        EpochStart[] epochs = new EpochStart[from.ReadCount(EpochSize, int.MaxValue)];
        for (int i = 0; i < epochs.Length; i++)
        {
            epochs[i] = new EpochStart(new LeaderEpoch(from.ReadInt32()), new Offset(from.ReadNumber()));
        }

        return epochs;
    }

    private static AbortedRange[] ReadAborted(ref FieldReader from)
    {
        AbortedRange[] aborted = new AbortedRange[from.ReadCount(AbortedSize, int.MaxValue)];
        for (int i = 0; i < aborted.Length; i++)
        {
            ProducerId producer = new(from.ReadInt64());
            aborted[i] = new AbortedRange(
                producer,
                new Offset(from.ReadNumber()),
                new Offset(from.ReadNumber()),
                new Offset(from.ReadNumber())
            );
        }

        return aborted;
    }
}
