using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Downloads a few batches of a chunk. The chunk's checksum cannot verify them, so each batch is checked by its own checksum, and its
/// offset and epoch, which that checksum omits, by the footer.
/// </summary>
internal sealed class SliceReader(RangeCache cache, TopicPartition partition, TieredRange range, RangeFooter footer, RangeChunk chunk)
{
    /// <summary>Smaller batches are downloaded together, which wastes at most a part of the last one.</summary>
    private const int SmallBatchBytes = 8 << 10;

    private const int SliceBytes = 64 << 10;

    /// <summary>An offset that is further from a known position is read with its whole chunk.</summary>
    private const int MaxSlices = 3;

    /// <summary>
    /// Returns verified batches that include the offset, or null if the whole chunk is needed. The caller releases the buffer.
    /// </summary>
    public async Task<Result<BufferSlice?>> ReadAsync(Offset offset)
    {
        Offset first = footer.Chunks.LastOrDefault(earlier => earlier.Position < chunk.Position, chunk with { End = range.First }).End;
        BatchPosition at = cache.Positions.Find(partition, range, chunk.Position, offset) ?? new BatchPosition(first, chunk.Position, 0);
        for (int slices = 0; slices < MaxSlices && at.Position < chunk.Position + chunk.Length; slices++)
        {
            // The header of the following batch gives the size of the next slice.
            int wanted = RecordBatchLayout.HeaderSize + (at.Size is > 0 and < SmallBatchBytes ? SliceBytes : at.Size);
            int length = Math.Min(wanted, chunk.Position + chunk.Length - at.Position);
            if (!(await cache.SliceAsync(partition, range, at.Position, length)).TryGet(out SharedBuffer? bytes, out Error error))
            {
                return error;
            }

            if (Verify(bytes.Span, at) is not { } next)
            {
                bytes.Release();
                break;
            }

            cache.Positions.Add(partition, range, chunk.Position, next);
            if (next.First > offset)
            {
                return new BufferSlice(bytes, 0, next.Position - at.Position);
            }

            bytes.Release();
            at = next;
        }

        return (BufferSlice?)null;
    }

    /// <summary>Returns the position after the whole batches, or null if one of them is corrupt.</summary>
    private BatchPosition? Verify(ReadOnlySpan<byte> bytes, BatchPosition at)
    {
        while (bytes.Length >= RecordBatchLayout.HeaderSize)
        {
            RecordBatchHeader header = new(bytes);
            Offset first = at.First;
            if (
                header.BaseOffset != first
                || header.TotalSize < RecordBatchLayout.HeaderSize
                || header.TotalSize > chunk.Length
                || header.LeaderEpoch != footer.Epochs.LastOrDefault(epoch => epoch.StartOffset <= first).Epoch
            )
            {
                return null;
            }

            int size = (int)header.TotalSize;
            if (size > bytes.Length)
            {
                return at with { Size = size };
            }

            if (RecordBatchValidator.ValidateStored(bytes[..size]) is not null)
            {
                return null;
            }

            at = new BatchPosition(header.NextOffset, at.Position + size, 0);
            bytes = bytes[size..];
        }

        return at;
    }
}
