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

    private readonly List<SharedBuffer> buffers = []; // one for each chunk
    private readonly List<RangeChunk> chunks = [];
    private readonly List<EpochStart> epochs = before is { Epoch.Value: >= 0 } known ? [known] : [];

    public Offset First { get; private set; } = from;

    public Offset End { get; private set; } = from;

    public int DataBytes { get; private set; }

    public bool IsFull => DataBytes >= TargetBytes;

    /// <summary>Copies the next whole, verified batches.</summary>
    public void Add(BufferSlice batches)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches.Span))
        {
            RecordBatchHeader header = new(batch);
            Invariant.Check(header.BaseOffset >= (chunks.Count == 0 ? previous.End : End), "the batches of ranges do not overlap");
            if (chunks.Count == 0 || chunks[^1].Length + batch.Length > ChunkBytes)
            {
                chunks.Add(new RangeChunk(End, UnixMillis.None, DataBytes, 0, 0));
                buffers.Add(SharedBuffer.Rent(Math.Max(ChunkBytes, batch.Length)));
            }

            if (epochs.Count == 0 || header.LeaderEpoch > epochs[^1].Epoch)
            {
                epochs.Add(new EpochStart(header.LeaderEpoch, header.BaseOffset));
            }

            RangeChunk chunk = chunks[^1];
            batch.CopyTo(buffers[^1].Span[chunk.Length..]);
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
        for (int i = 0; i < chunks.Count; i++)
        {
            buffers[i].Truncate(chunks[i].Length);
            chunks[i] = chunks[i] with { Checksum = Crc32C.Compute(buffers[i].Span) };
        }

        AbortedRange[] sorted = [.. aborted.OrderBy(static one => one.Marker)];
        byte[] footer = new RangeFooter(LogIdentity.Of(partition), chunks, epochs, sorted, previous).Write();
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
            FooterBytes = footer.Length,
            Checksum = Crc32C.Compute(footer),
            TotalBytes = (last?.TotalBytes ?? 0) + DataBytes,
            ArrivedAt = Max(arrivedAt, last?.ArrivedAt ?? default),
            MaxTimestamp = timestamp,
            RunningMaxTimestamp = Max(timestamp, last?.RunningMaxTimestamp ?? timestamp),
        };
        return new RangeObject(range, [.. buffers.Select(static buffer => buffer.Retain()), SharedBuffer.CopyOf(footer)]);
    }

    public void Dispose()
    {
        buffers.ForEach(static buffer => buffer.Release());
        buffers.Clear();
    }

    private static UnixMillis Max(UnixMillis one, UnixMillis other) => one > other ? one : other;
}
