using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;

namespace GoQueue.Storage.Tiering;

/// <summary>Builds the range that follows a manifest. Call <see cref="Add"/> until the range is full, then <see cref="Build"/>.</summary>
/// <param name="from">Where the range starts, unless its first batch starts earlier.</param>
/// <param name="before">The epoch of the record before the range, if it is known.</param>
public sealed class RangeBuilder(TopicPartition partition, TierManifest previous, Offset from, EpochStart? before = null) : IDisposable
{
    /// <summary>A range is held in memory and uploaded with one request.</summary>
    public const int TargetBytes = 16 << 20;

    /// <summary>A chunk exceeds this size only if it is a single batch.</summary>
    public const int ChunkBytes = 1 << 20;

    private readonly List<BufferSlice> slices = [];
    private readonly List<RangeChunk> chunks = [];
    private readonly List<EpochStart> epochs = before is { Epoch.Value: >= 0 } known ? [known] : [];

    public Offset First { get; private set; } = from;

    public Offset End { get; private set; } = from;

    public int DataBytes { get; private set; }

    public bool IsFull => DataBytes >= TargetBytes;

    /// <summary>Adds the next whole, verified batches. Takes its own reference to the buffer.</summary>
    public void Add(BufferSlice batches)
    {
        slices.Add(batches with { Buffer = batches.Buffer.Retain() });
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches.Span))
        {
            RecordBatchHeader header = new(batch);
            Invariant.Check(header.BaseOffset >= (chunks.Count == 0 ? previous.End : End), "the batches of ranges do not overlap");
            if (chunks.Count == 0 || chunks[^1].Length + batch.Length > ChunkBytes)
            {
                chunks.Add(new RangeChunk(End, UnixMillis.None, DataBytes, 0, 0));
            }

            if (epochs.Count == 0 || header.LeaderEpoch > epochs[^1].Epoch)
            {
                epochs.Add(new EpochStart(header.LeaderEpoch, header.BaseOffset));
            }

            RangeChunk chunk = chunks[^1];
            UnixMillis timestamp = header.IsControl ? chunk.MaxTimestamp : Max(header.MaxTimestamp, chunk.MaxTimestamp);
            (First, End) = (Offset.Min(First, header.BaseOffset), header.NextOffset);
            chunks[^1] = chunk with { End = End, MaxTimestamp = timestamp, Length = chunk.Length + batch.Length };
            DataBytes += batch.Length;
        }
    }

    /// <param name="aborted">Every aborted transaction that overlaps the range. No transaction in the range may still be open.</param>
    public RangeObject Build(int generation, LeaderEpoch epoch, UnixMillis arrivedAt, IEnumerable<AbortedRange> aborted)
    {
        Invariant.Check(chunks.Count > 0, "a range has at least one batch");
        RangeFooter footer = new(LogIdentity.Of(partition), chunks, epochs, [.. aborted.OrderBy(static one => one.Marker)], previous);
        SharedBuffer bytes = SharedBuffer.Rent(DataBytes + footer.Write().Length);
        Span<byte> rest = bytes.Span;
        foreach (BufferSlice slice in slices)
        {
            slice.Span.CopyTo(rest);
            rest = rest[slice.Length..];
        }

        footer = footer with
        {
            Chunks = chunks.ConvertAll(chunk => chunk with { Checksum = Crc32C.Compute(bytes.Span.Slice(chunk.Position, chunk.Length)) }),
        };
        footer.Write().CopyTo(rest);
        TieredRange? last = previous.Last;
        UnixMillis timestamp = chunks.Max(static chunk => chunk.MaxTimestamp);
        TieredRange range = new()
        {
            Number = (last?.Number ?? 0) + 1,
            First = First,
            End = End,
            Generation = generation,
            Epoch = epoch,
            DataBytes = DataBytes,
            FooterBytes = rest.Length,
            Checksum = Crc32C.Compute(rest),
            TotalBytes = (last?.TotalBytes ?? 0) + DataBytes,
            ArrivedAt = Max(arrivedAt, last?.ArrivedAt ?? default),
            MaxTimestamp = timestamp,
            RunningMaxTimestamp = Max(timestamp, last?.RunningMaxTimestamp ?? timestamp),
        };
        return new RangeObject(range, bytes);
    }

    public void Dispose()
    {
        slices.ForEach(static slice => slice.Buffer.Release());
        slices.Clear();
    }

    private static UnixMillis Max(UnixMillis one, UnixMillis other) => one > other ? one : other;
}
