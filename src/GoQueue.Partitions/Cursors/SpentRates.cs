using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Cursors;

/// <summary>The times until which a group's slow rate limits are exhausted, so that they survive a leader change. Immutable.</summary>
public sealed class SpentRates
{
    /// <summary>The key of the group-wide rate. Every other key is the id of a message key.</summary>
    public const long GroupKey = 0;

    public static readonly SpentRates None = new(ImmutableSortedDictionary<long, long>.Empty, []);

    private readonly ImmutableSortedDictionary<long, long> byKey;
    private readonly ImmutableSortedSet<(long Until, long Key)> byTime;

    private SpentRates(ImmutableSortedDictionary<long, long> byKey, ImmutableSortedSet<(long Until, long Key)> byTime)
    {
        this.byKey = byKey;
        this.byTime = byTime;
    }

    public int Count => byKey.Count;

    /// <summary>The entries in the order of their keys. Some may have ended.</summary>
    public IEnumerable<SpentRate> All => byKey.Select(static one => new SpentRate(one.Key, new UnixMillis(one.Value)));

    /// <summary>Returns time 0 for a key without an entry.</summary>
    public UnixMillis UntilOf(long key) => new(byKey.TryGetValue(key, out long until) ? until : 0);

    internal static void Write(IBufferWriter<byte> to, int count, IEnumerable<SpentRate> rates)
    {
        to.WriteInt32(count);
        foreach (SpentRate rate in rates)
        {
            to.WriteInt64(rate.Key);
            to.WriteInt64(rate.Until.Value);
        }
    }

    /// <summary>Reads entries in ascending key order.</summary>
    internal static SpentRate[] Read(ref FieldReader from)
    {
        SpentRate[] rates = new SpentRate[from.ReadCount(2 * sizeof(long), int.MaxValue)];
        for (int i = 0; i < rates.Length; i++)
        {
            rates[i] = new SpentRate(from.ReadInt64(), new UnixMillis(from.ReadNumber()));
            if (rates[i].Key <= (i > 0 ? rates[i - 1].Key : -1))
            {
                from.Break();
            }
        }

        return rates;
    }

    /// <summary>Replaces the entries of the changed keys, and removes the entries that have ended.</summary>
    internal SpentRates With(SpentRate[] changes, UnixMillis now)
    {
        ImmutableSortedDictionary<long, long>.Builder keys = byKey.ToBuilder();
        ImmutableSortedSet<(long Until, long Key)>.Builder times = byTime.ToBuilder();
        foreach ((long key, UnixMillis until) in changes)
        {
            times.Remove((keys.GetValueOrDefault(key), key));
            times.Add((until.Value, key));
            keys[key] = until.Value;
        }

        while (times.Count > 0 && times.Min.Until <= now.Value)
        {
            keys.Remove(times.Min.Key);
            times.Remove(times.Min);
        }

        return keys.Count == 0 ? None : new SpentRates(keys.ToImmutable(), times.ToImmutable());
    }
}

/// <param name="Until">When the rate allows the next delivery, by the clock of the leader that wrote the entry.</param>
public readonly record struct SpentRate(long Key, UnixMillis Until);
