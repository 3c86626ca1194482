using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Storage;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>Reads one partition's ranges through the cache. No error is OffsetOutOfRange, which means deleted messages.</summary>
internal sealed class RangeReader(RangeCache cache, TopicPartition partition, TierManifest manifest)
{
    /// <summary>The read-ahead doubles with each sequential chunk up to this number, to hide the latency of the store.</summary>
    private const int MaxReadAhead = 32;

    private const int MaxRangesWithoutMessages = 16;

    /// <summary>Whether the caller may use only a few of the messages that it reads, as a poll does.</summary>
    public bool IsForPoll { get; init; }

    /// <summary>Whether a lookup by time interpolates within a chunk instead of downloading it.</summary>
    public bool Estimates { get; init; }

    /// <summary>Reads at least one batch and at most one chunk, starting with the batch that contains the offset.</summary>
    public async Task<Result<TieredRead>> ReadAsync(Offset from, Offset upTo, int maxBytes)
    {
        if (
            !(await FindAsync(from)).TryGet(out TieredRange? range, out Error error)
            || !(await cache.FooterAsync(partition, range)).TryGet(out RangeFooter? footer, out error)
        )
        {
            return error;
        }

        RangeChunk chunk = footer.Chunks.First(one => one.End > from);
        bool isSmall = IsForPoll || maxBytes < chunk.Length / 2;
        bool isCrowded = isSmall && cache.Positions.IsCrowdedWith(partition);
        if (isCrowded && !cache.Contains(partition, range, chunk))
        {
            Result<BufferSlice?> slice = await new SliceReader(cache, partition, range, footer, chunk).ReadAsync(from);
            if (slice is not { IsOk: true, Value: null })
            {
                return slice.IsOk ? Slice(slice.Value!.Value, footer, from, upTo, maxBytes) : slice.Error;
            }
        }

        Action<int> readAhead = last =>
            cache.Tasks.Observe(ReadAheadAsync(range, chunk, Math.Clamp(2 * last, 1, MaxReadAhead)), "reading ahead");
        if (!(await cache.ChunkAsync(partition, range, chunk, isCrowded ? null : readAhead)).TryGet(out SharedBuffer? bytes, out error))
        {
            return error;
        }

        TieredRead read = Slice(new BufferSlice(bytes, 0, bytes.Length), footer, from, upTo, maxBytes);
        if (isSmall)
        {
            RecordBatchHeader header = new(read.Batches.Span);
            BatchPosition batch = new(header.BaseOffset, chunk.Position + read.Batches.Start, (int)header.TotalSize);
            cache.Positions.Add(partition, range, chunk.Position, batch);
        }

        return read;
    }

    /// <summary>Returns the first offset in <c>[from, upTo)</c> with a timestamp at or after the time, or None (X1).</summary>
    public async Task<Result<Offset>> OffsetForTimeAsync(UnixMillis time, Offset from, Offset upTo)
    {
        while (from < upTo)
        {
            Result<RangeSearch> search = await RangeSearch.RunAsync(cache, partition, manifest, from, one =>
                one.RunningMaxTimestamp >= time
            );
            if (!search.IsOk || search.Value.Match is not { } range || range.First >= upTo)
            {
                return search.IsOk ? Offset.None : search.Error;
            }

            Result<Offset> found = range.MaxTimestamp >= time ? await FindTimeAsync(range, time, from) : Offset.None;
            if (!found.IsOk || !found.Value.IsNone)
            {
                return found.IsOk && found.Value >= upTo ? Offset.None : found;
            }

            from = range.End;
        }

        return Offset.None;
    }

    /// <summary>Interpolates between the highest timestamps of the chunk with the offset and of the preceding chunk.</summary>
    public async Task<Result<UnixMillis>> EstimateTimeAsync(Offset offset)
    {
        for (int ranges = 0; ranges < MaxRangesWithoutMessages && offset < manifest.End; ranges++)
        {
            if (
                !(await FindAsync(offset)).TryGet(out TieredRange? range, out Error error)
                || !(await cache.FooterAsync(partition, range)).TryGet(out RangeFooter? footer, out error)
            )
            {
                return error;
            }

            (Offset first, UnixMillis earlier) = (range.First, footer.Previous.Last?.MaxTimestamp ?? UnixMillis.None);
            foreach (RangeChunk chunk in footer.Chunks)
            {
                if (chunk.End > offset && !chunk.MaxTimestamp.IsNone)
                {
                    long span = earlier.IsNone ? 0 : Math.Max(0, chunk.MaxTimestamp.Value - earlier.Value);
                    double later = (double)(chunk.End - Offset.Max(offset, first) - 1) / (chunk.End - first);
                    return new UnixMillis(chunk.MaxTimestamp.Value - (long)(span * later));
                }

                (first, earlier) = (chunk.End, chunk.MaxTimestamp);
            }

            offset = range.End;
        }

        return UnixMillis.None;
    }

    /// <summary>Returns the range that contains the offset.</summary>
    public async ValueTask<Result<TieredRange>> FindAsync(Offset offset)
    {
        Result<RangeSearch> search = await RangeSearch.RunAsync(cache, partition, manifest, offset);
        if (search is { IsOk: true, Value.Match: { } range } && range.First <= offset)
        {
            return range;
        }

        return search.IsOk ? NotStored(partition, offset) : search.Error;
    }

    public static Error NotStored(TopicPartition partition, Offset offset) =>
        new(
            ErrorCode.CorruptLog,
            $"offset {offset} of partition {partition} is neither on this node's disk nor in the list of uploaded ranges"
        );

    private static TieredRead Slice(BufferSlice batches, RangeFooter footer, Offset from, Offset upTo, int maxBytes)
    {
        (int start, int length, Offset next) = (0, 0, from);
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches.Span))
        {
            Offset end = new RecordBatchHeader(batch).NextOffset;
            if (end <= from)
            {
                start += batch.Length;
            }
            else if (length == 0 || (end <= upTo && length + batch.Length <= maxBytes))
            {
                (length, next) = (length + batch.Length, end);
            }
            else
            {
                break;
            }
        }

        return new TieredRead(new BufferSlice(batches.Buffer, start, length), from, next, footer);
    }

    /// <summary>Prefetches the chunks after the current one. Errors are left for the read that needs the chunk.</summary>
    private async Task ReadAheadAsync(TieredRange range, RangeChunk current, int readAhead)
    {
        int position = current.Position + current.Length;
        for (int left = readAhead; left > 0; position = 0)
        {
            // The footers of several ranges load concurrently.
            cache.Tasks.Observe(PrefetchAsync(range, position, left, readAhead), "prefetching a range");
            left -= (range.DataBytes - position + RangeBuilder.ChunkBytes - 1) / RangeBuilder.ChunkBytes;
            if (left <= 0 || range.End >= manifest.End || await FindAsync(range.End) is not { IsOk: true } next)
            {
                return;
            }

            range = next.Value;
        }
    }

    private async Task PrefetchAsync(TieredRange range, int position, int count, int readAhead)
    {
        if ((await cache.FooterAsync(partition, range)).TryGet(out RangeFooter? footer, out _))
        {
            foreach (RangeChunk chunk in footer.Chunks.Where(chunk => chunk.Position >= position).Take(count))
            {
                cache.Prefetch(partition, range, chunk, readAhead);
            }
        }
    }

    private async ValueTask<Result<Offset>> FindTimeAsync(TieredRange range, UnixMillis time, Offset from)
    {
        if (!(await cache.FooterAsync(partition, range)).TryGet(out RangeFooter? footer, out Error error))
        {
            return error;
        }

        foreach (RangeChunk chunk in footer.Chunks.Where(chunk => chunk.End > from && chunk.MaxTimestamp >= time))
        {
            if (Estimates)
            {
                RangeChunk start = chunk with { End = range.First, MaxTimestamp = footer.Previous.Last?.MaxTimestamp ?? UnixMillis.None };
                RangeChunk earlier = footer.Chunks.LastOrDefault(one => one.Position < chunk.Position, start);
                double share =
                    earlier.MaxTimestamp.IsNone || earlier.MaxTimestamp >= time
                        ? 0
                        : (double)(time.Value - earlier.MaxTimestamp.Value) / (chunk.MaxTimestamp.Value - earlier.MaxTimestamp.Value);
                return Offset.Max(from, earlier.End + (long)(share * (chunk.End - earlier.End - 1)));
            }

            if (!(await cache.ChunkAsync(partition, range, chunk, firstRead: null)).TryGet(out SharedBuffer? bytes, out error))
            {
                return error;
            }

            Result<Offset> found = BatchTimes.Find(bytes.Span, time, from);
            bytes.Release();
            if (!found.IsOk || !found.Value.IsNone)
            {
                return found;
            }
        }

        return Offset.None;
    }
}
