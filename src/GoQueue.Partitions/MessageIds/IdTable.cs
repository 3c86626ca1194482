using System.Collections.Concurrent;
using System.Numerics;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// The newest message ids, in the order of the log, to be found by their hash. 32 bytes each and 8 for the way to them, which is made when somebody asks: followers do not. Nothing is allocated for
/// one id. Those that came last can be taken back, and the oldest leave first.
/// </summary>
internal sealed class IdTable
{
    private const int SmallestCapacity = 64;

    /// <summary>For those that are sealed together, and a group that runs ahead of them. Reached in one step from a tenth of it: each large array that is left behind stays in the memory.</summary>
    private const int FullCapacity = MessageIdPart.MaxInMemory * 4 / 3;

    /// <summary>Of seals that are written. Their arrays are large, and holes of that size stay in the memory.</summary>
    private const int MaxSpare = 4;

    private static readonly ConcurrentBag<IdTable> Spare = [];

    private Entry[] entries = [];

    /// <summary>
    /// By hash, with linear probing: the place of the entry, from 1, in as many low bits as it can take, and other bits of the hash above; 0 is free. Looked at before any entry, most of which are not in the
    /// processor's caches.
    /// </summary>
    private uint[] slots = [];

    /// <summary>So many of the first entries are in the slots.</summary>
    private int indexed;

    /// <summary>Snapshots that are to be written from the entries: those are not moved meanwhile.</summary>
    private int readers;

    public int Count { get; private set; }

    /// <summary>In the order of the log.</summary>
    public ReadOnlySpan<Entry> Entries => entries.AsSpan(0, Count);

    /// <summary>An empty one, for a partition that has filled the last.</summary>
    public static IdTable Rent()
    {
        if (!Spare.TryTake(out IdTable? table))
        {
            table = new IdTable();
            table.Resize(FullCapacity);
        }

        return table;
    }

    /// <summary>Nobody uses it any more, but for a snapshot.</summary>
    public static void Return(IdTable table)
    {
        if (Volatile.Read(ref table.readers) == 0 && Spare.Count < MaxSpare)
        {
            if (table.indexed > 0)
            {
                Array.Clear(table.slots);
            }

            (table.Count, table.indexed) = (0, 0);
            Spare.Add(table);
        }
    }

    /// <summary>The first entries as they are now, to be read by any thread until <see cref="EndReading"/>: nothing is copied.</summary>
    /// <param name="count">None of them is dated or taken back later.</param>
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
            Resize(Count < FullCapacity / 10 ? Math.Max(SmallestCapacity, Count * 2) : Math.Max(FullCapacity, Count + (Count / 2)));
        }

        entries[Count++] = new Entry(key, offset, timestamp);
    }

    /// <summary><see cref="Find"/> is asked for each of them soon.</summary>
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

    /// <summary>The newest one of this id; null when there is none.</summary>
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
                if ((slot & ~places) == (tag & ~places) && (int)(slot & places) is var place && place > found && entries[place - 1].Key is var key && key.Second == id.Low && (uint)key.First == id.High)
                {
                    found = place;
                }
            }
        }

        return found == 0 ? null : entries[found - 1];
    }

    /// <summary>Those of a batch get the time under which it is stored.</summary>
    public void Date(Offset from, UnixMillis timestamp)
    {
        for (int i = Count - 1; i >= 0 && entries[i].Offset >= from; i--)
        {
            entries[i] = entries[i] with { Timestamp = timestamp };
        }
    }

    /// <summary>Takes back those that came last.</summary>
    public void CutTo(int count)
    {
        Count = Math.Min(Count, count);
        for (; indexed > count; indexed--)
        {
            int at = SlotOf(entries[indexed - 1].Key.Second);
            while ((int)(slots[at] & (uint)(slots.Length - 1)) != indexed)
            {
                at = (at + 1) & (slots.Length - 1);
            }

            slots[at] = 0; // nothing that came before it went past this place
        }
    }

    /// <summary>The oldest leave.</summary>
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

            slots[at] = (TagOf(hash) & ~(uint)(slots.Length - 1)) | (uint)indexed; // there are more slots than places
        }
    }

    private int SlotOf(long hash) => (int)hash & (slots.Length - 1);

    private static uint TagOf(long hash) => (uint)((ulong)hash >> 32);

    /// <param name="Key">See <see cref="IdKeys"/>.</param>
    /// <param name="Timestamp">Of the batch as it is stored.</param>
    internal readonly record struct Entry(PendingKey Key, Offset Offset, UnixMillis Timestamp);
}
