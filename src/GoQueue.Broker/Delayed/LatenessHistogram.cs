using System.Buffers;
using System.Numerics;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// A histogram of delivery lateness. Each bucket is about an eighth as wide as its values. Histograms can be merged for percentiles across
/// partitions. Thread-safe.
/// </summary>
internal sealed class LatenessHistogram
{
    private const int Exact = 16; // smaller values get one bucket per millisecond
    private const int ExactBits = 4;
    private const int PartBits = 3;
    private const int Buckets = Exact + ((63 - ExactBits) << PartBits);

    private readonly Lock gate = new();
    private readonly SortedDictionary<int, long> counts = []; // most of the buckets are never used

    /// <summary>The maximum lateness in ms.</summary>
    public long Max { get; private set; }

    public void Add(long millis)
    {
        lock (gate)
        {
            Count(BucketOf(Math.Max(0, millis)), 1);
            Max = Math.Max(Max, millis);
        }
    }

    /// <summary>Returns a lateness percentile in ms, or 0 if the histogram is empty.</summary>
    /// <param name="share">The quantile, from 0 to 1.</param>
    public long Percentile(double share)
    {
        lock (gate)
        {
            long left = (long)Math.Ceiling(counts.Values.Sum() * share);
            foreach ((int bucket, long count) in counts)
            {
                left -= count;
                if (left <= 0)
                {
                    return Math.Min(Max, EndOf(bucket));
                }
            }

            return 0;
        }
    }

    public void Write(IBufferWriter<byte> to)
    {
        lock (gate)
        {
            to.WriteInt64(Max);
            to.WriteInt32(counts.Count);
            foreach ((int bucket, long count) in counts)
            {
                to.WriteInt32(bucket);
                to.WriteInt64(count);
            }
        }
    }

    /// <summary>Merges a serialized histogram. Marks the reader as broken if the data is malformed.</summary>
    public void Merge(ref FieldReader from)
    {
        lock (gate)
        {
            Max = Math.Max(Max, from.ReadNumber());
            for (int left = from.ReadCount(sizeof(int) + sizeof(long), Buckets); left > 0 && !from.IsBroken; left--)
            {
                int bucket = from.ReadInt32();
                long count = from.ReadNumber();
                if (bucket is < 0 or >= Buckets)
                {
                    from.Break();
                    return;
                }

                Count(bucket, count);
            }
        }
    }

    private void Count(int bucket, long more) => counts[bucket] = counts.GetValueOrDefault(bucket) + more;

    private static int BucketOf(long millis)
    {
        if (millis < Exact)
        {
            return (int)millis;
        }

        int power = BitOperations.Log2((ulong)millis);
        return Exact + ((power - ExactBits) << PartBits) + ((int)(millis >> (power - PartBits)) & ((1 << PartBits) - 1));
    }

    /// <summary>Returns the bucket's inclusive upper bound.</summary>
    private static long EndOf(int bucket)
    {
        if (bucket < Exact)
        {
            return bucket;
        }

        int power = ((bucket - Exact) >> PartBits) + ExactBits;
        int part = (bucket - Exact) & ((1 << PartBits) - 1);
        return (1L << power) + ((part + 1L) << (power - PartBits)) - 1;
    }
}
