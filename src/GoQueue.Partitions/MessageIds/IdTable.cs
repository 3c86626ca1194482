using System.Collections.Concurrent;
using System.Numerics;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// A hash table of the newest message ids, stored in log order without per-id allocation. Each id takes 32 bytes, plus 8 for an index that
/// is built on the first lookup, which followers never make. Supports rolling back the newest ids and removing the oldest.
/// </summary>
internal sealed class IdTable
{
    private const int SmallestCapacity = 4;

    /// <summary>Holds one seal's ids plus a group commit that is not yet appended.</summary>
    private const int FullCapacity = MessageIdPart.MaxInMemory * 4 / 3;

    /// <summary>Maximum pooled tables from written seals. Pooling keeps their large arrays from fragmenting the heap.</summary>
    private const int MaxSpare = 4;

    private static readonly ConcurrentBag<IdTable> Spare = [];

    private Entry[] entries = [];

    /// <summary>
    /// The linear-probing index. A slot has the 1-based entry index in its low bits and a hash tag in the rest; 0 is free. The tag avoids
    /// most entry reads, which tend to miss the CPU cache.
    /// </summary>
    private uint[] slots = [];

    /// <summary>The number of leading entries that are indexed.</summary>
    private int indexed;

    /// <summary>The number of unwritten snapshots that reference the entries, which must not move meanwhile.</summary>
    private int readers;

    public int Count { get; private set; }

    /// <summary>Includes the index, which a follower needs as soon as it leads.</summary>
    public long SizeBytes => entries.Length * 40L;

    /// <summary>In the order of the log.</summary>
    public ReadOnlySpan<Entry> Entries => entries.AsSpan(0, Count);

    /// <summary>Returns an empty full-size table for a partition that has filled its previous one.</summary>
    public static IdTable Rent()
    {
        if (!Spare.TryTake(out IdTable? table))
        {
            table = new IdTable();
            table.Resize(FullCapacity);
        }

        return table;
    }

    /// <summary>Returns a table to the pool, unless a snapshot still reads it.</summary>
    public static void Return(IdTable table)
    {
        if (Volatile.Read(ref table.readers) == 0 && table.entries.Length >= MessageIdPart.MaxInMemory && Spare.Count < MaxSpare)
        {
            if (table.indexed > 0)
            {
                Array.Clear(table.slots);
            }

            (table.Count, table.indexed) = (0, 0);
            Spare.Add(table);
        }
    }

    /// <summary>Exposes the leading entries without copying. Any thread may read them until <see cref="EndReading"/>.</summary>
    /// <param name="count">The number of entries. They must not be timestamped or rolled back afterwards.</param>
    public ReadOnlyMemory<Entry> BeginReading(int count)
    {
        Interlocked.Increment(ref readers);
        return entries.AsMemory(0, count);
    }

    public void EndReading() => Interlocked.Decrement(ref readers);

    public void Add(PendingKey key, Offset offset, UnixMillis timestamp)
    {
        if (Count == entries.Length)
        {
            Resize(Math.Clamp(Count + (Count / 2), SmallestCapacity, Count < FullCapacity ? FullCapacity : int.MaxValue));
        }

        entries[Count++] = new Entry(key, offset, timestamp);
    }

    /// <summary>Prefetches index slots for upcoming <see cref="Find"/> calls.</summary>
    public void Prefetch(ReadOnlySpan<IdHash> ids)
    {
        if (Count > 0)
        {
            Index();
            foreach (ref readonly IdHash id in ids)
            {
                ProcessorCache.Prefetch(ref slots[SlotOf(id.Low)]);
            }
        }
    }

    /// <summary>Returns the newest entry for the id, or null.</summary>
    public Entry? Find(IdHash id)
    {
        int found = 0;
        if (Count > 0)
        {
            Index();
            uint[] way = slots;
            uint places = (uint)way.Length - 1;
            uint tag = TagOf(id.Low);
            for (int at = SlotOf(id.Low); way[at] is var slot and not 0; at = (at + 1) & (int)places)
            {
                if (
                    (slot & ~places) == (tag & ~places)
                    && (int)(slot & places) is var place
                    && place > found
                    && entries[place - 1].Key is var key
                    && key.Second == id.Low
                    && (uint)key.First == id.High
                )
                {
                    found = place;
                }
            }
        }

        return found == 0 ? null : entries[found - 1];
    }

    /// <summary>Sets the stored timestamp on the entries of the newest batch.</summary>
    public void SetTimestamp(Offset from, UnixMillis timestamp)
    {
        for (int i = Count - 1; i >= 0 && entries[i].Offset >= from; i--)
        {
            entries[i] = entries[i] with { Timestamp = timestamp };
        }
    }

    /// <summary>Rolls back the newest entries, keeping the given count.</summary>
    public void TruncateTo(int count)
    {
        Count = Math.Min(Count, count);
        for (; indexed > count; indexed--)
        {
            int at = SlotOf(entries[indexed - 1].Key.Second);
            while ((int)(slots[at] & (uint)(slots.Length - 1)) != indexed)
            {
                at = (at + 1) & (slots.Length - 1);
            }

            slots[at] = 0; // no earlier entry probed past this slot
        }
    }

    /// <summary>Removes the oldest entries.</summary>
    public void RemoveFirst(int count)
    {
        if (count == 0)
        {
            return;
        }

        entries = entries[count..Count];
        Count = entries.Length;
        Resize(Count == 0 ? 0 : (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(SmallestCapacity, Count)));
    }

    private void Resize(int capacity)
    {
        Array.Resize(ref entries, capacity);
        (slots, indexed) = ([], 0);
    }

    private void Index()
    {
        if (slots.Length == 0)
        {
            slots = new uint[BitOperations.RoundUpToPowerOf2((uint)(entries.Length + (entries.Length / 2)))];
        }

        while (indexed < Count)
        {
            long hash = entries[indexed++].Key.Second;
            int at = SlotOf(hash);
            while (slots[at] != 0)
            {
                at = (at + 1) & (slots.Length - 1);
            }

            slots[at] = (TagOf(hash) & ~(uint)(slots.Length - 1)) | (uint)indexed; // fits, because there are more slots than entries
        }
    }

    private int SlotOf(long hash) => (int)hash & (slots.Length - 1);

    private static uint TagOf(long hash) => (uint)((ulong)hash >> 32);

    /// <param name="Key">See <see cref="IdKeys"/>.</param>
    /// <param name="Timestamp">The timestamp of the stored batch.</param>
    internal readonly record struct Entry(PendingKey Key, Offset Offset, UnixMillis Timestamp);
}
