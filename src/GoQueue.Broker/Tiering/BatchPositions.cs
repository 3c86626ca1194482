using GoQueue.Core;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Remembers where batches start in the chunks that readers consume a little at a time. If there are too many such chunks for the cache,
/// <see cref="SliceReader"/> continues at these positions instead of downloading each chunk repeatedly. Thread-safe.
/// </summary>
internal sealed class BatchPositions(long cacheBytes, TimeProvider time)
{
    private const int MaxChunks = 16_384;
    private const int MaxPositionsPerChunk = 64;

    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<(TopicPartition, RangeName, int), Chunk> chunks = [];
    private readonly Dictionary<TopicPartition, TimeSpan> readers = [];
    private TimeSpan prunedAt;

    /// <summary>Registers a small read. Returns whether one chunk for each partition with such reads would crowd the cache.</summary>
    public bool IsCrowdedWith(TopicPartition partition)
    {
        lock (gate)
        {
            TimeSpan now = time.GetElapsedTime(0);
            readers[partition] = now;
            if (now - prunedAt > MaxIdle)
            {
                prunedAt = now;
                Prune(readers, usedAt => now - usedAt > MaxIdle);
                Prune(chunks, chunk => now - chunk.UsedAt > MaxIdle);
            }

            // Prefetched chunks may fill half of the cache.
            return readers.Count > 1 && (long)readers.Count * Storage.Tiering.RangeBuilder.ChunkBytes > cacheBytes / 4;
        }
    }

    /// <summary>Returns the last known batch that starts at or before an offset.</summary>
    public BatchPosition? Find(TopicPartition partition, TieredRange range, int chunk, Offset offset)
    {
        lock (gate)
        {
            return chunks.GetValueOrDefault((partition, range.Name, chunk))?.Batches.Values.LastOrDefault(batch => batch.First <= offset);
        }
    }

    public void Add(TopicPartition partition, TieredRange range, int chunk, BatchPosition batch)
    {
        lock (gate)
        {
            if (!chunks.TryGetValue((partition, range.Name, chunk), out Chunk? known))
            {
                if (chunks.Count >= MaxChunks)
                {
                    chunks.Clear();
                }

                chunks[(partition, range.Name, chunk)] = known = new Chunk();
            }

            known.UsedAt = time.GetElapsedTime(0);
            known.Batches[batch.Position] = batch;
            if (known.Batches.Count > MaxPositionsPerChunk)
            {
                known.Batches.RemoveAt(0);
            }
        }
    }

    private static void Prune<TKey, TValue>(Dictionary<TKey, TValue> entries, Func<TValue, bool> isIdle)
        where TKey : notnull
    {
        foreach (TKey key in entries.Where(entry => isIdle(entry.Value)).Select(static entry => entry.Key).ToArray())
        {
            entries.Remove(key);
        }
    }

    private sealed class Chunk
    {
        public SortedList<int, BatchPosition> Batches { get; } = [];

        public TimeSpan UsedAt { get; set; }
    }
}
