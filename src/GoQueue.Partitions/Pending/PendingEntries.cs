using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Pending;

/// <summary>
/// What a part keeps for long: a sorted map that may hold more than the memory. The newest entries are here; when they are too many, all of them are sealed and go into a
/// file, on every replica at the same record of the log.
/// </summary>
/// <param name="isGone">See <see cref="PendingSeals"/>.</param>
public sealed partial class PendingEntries(Func<PendingKey, PendingKey, bool> isGone) : PendingSeals(isGone)
{
    /// <summary>Bytes of entries in memory before they are sealed; each counts <see cref="EntryOverhead"/> beside its value.</summary>
    public const int MaxBytes = 2 << 20;

    /// <summary>About what an entry takes beside its value.</summary>
    private const int EntryOverhead = 100;
    private const int EntryHead = 8 + 8 + 1 + 4;

    private SortedEntries newest = new();
    private long bytes;

    public bool IsUnused => SealCount == 0 && newest.Count == 0 && Limit == PendingKey.Lowest;

    /// <summary>Those that are in memory behind one key and up to another, in order, marks of removal included. A copy.</summary>
    public PendingEntry[] Between(PendingKey after, PendingKey upTo) =>
        Unwritten.Count == 0 ? NewestBetween(after, upTo) : [.. PendingMerge.Of([NewestBetween(after, upTo), .. Unwritten.Reverse().Select(seal => Behind(seal, after).TakeWhile(entry => entry.Key <= upTo))])];

    /// <summary>The lowest key in memory behind another one; null when there is none.</summary>
    public PendingKey? FirstAfter(PendingKey after) =>
        Unwritten.Select(seal => Behind(seal, after)).Append(newest.After(after)).Min(static entries => entries.Select(static entry => (PendingKey?)entry.Key).FirstOrDefault());

    /// <summary>Without what is sealed.</summary>
    internal PendingEntry[] NewestBetween(PendingKey after, PendingKey upTo) => [.. newest.After(after).TakeWhile(entry => entry.Key <= upTo)];

    /// <summary>The value of an entry that is in memory; empty when it is not, or removed.</summary>
    internal ReadOnlyMemory<byte> ValueOf(PendingKey key) => newest.Find(key)?.Value ?? default;

    internal void Put(PendingKey key, ReadOnlyMemory<byte> value) => Set(new PendingEntry(key, value));

    /// <summary>Also of an entry that may be in a file.</summary>
    internal void Remove(PendingKey key)
    {
        if (SealCount == 0)
        {
            Drop(key);
        }
        else
        {
            Set(new PendingEntry(key, null));
        }
    }

    /// <summary>Everything that the rule calls gone under the limit is forgotten. The limit never goes back.</summary>
    /// <param name="inMemory">Those of them that may be in memory.</param>
    internal void LeaveBehind(PendingKey limit, IEnumerable<PendingKey> inMemory)
    {
        LeaveBehind(limit);
        returns.RemoveAll(one => one.Limit <= Limit);
        foreach (PendingKey key in inMemory)
        {
            Drop(key);
        }
    }

    /// <summary>Called by the part at the end of each record, so that what belongs together is sealed together.</summary>
    internal void SealIfFull()
    {
        if (bytes > MaxBytes)
        {
            SealAll();
        }
    }

    /// <summary>The state in a section: what is sealed stands there as a number.</summary>
    internal Action<IBufferWriter<byte>> Freeze()
    {
        (Action<IBufferWriter<byte>> seals, Action<IBufferWriter<byte>> times, PendingEntry[] entries) = (FreezeSeals(), FreezeReturns(), [.. newest]);
        return to =>
        {
            seals(to);
            times(to);
            to.WriteInt32(entries.Length);
            foreach (PendingEntry entry in entries)
            {
                Write(to, entry.Key);
                to.WriteBoolean(entry.IsRemoved);
                to.WriteBlob(entry.Value is { } value ? value.Span : default);
            }
        };
    }

    /// <summary>Fills the empty map. Breaks the reader when the bytes are no such state.</summary>
    internal void Read(ref FieldReader from)
    {
        ReadSeals(ref from);
        ReadReturns(ref from);
        PendingKey? previous = null;
        for (int left = from.ReadCount(EntryHead, int.MaxValue); left > 0; left--)
        {
            PendingKey key = ReadKey(ref from);
            bool isRemoved = from.ReadBoolean();
            ReadOnlySpan<byte> value = from.ReadBlob(int.MaxValue);
            if (from.IsBroken || (isRemoved && !value.IsEmpty) || key <= previous)
            {
                from.Break();
                return;
            }

            Set(new PendingEntry(key, isRemoved ? (ReadOnlyMemory<byte>?)null : value.ToArray()));
            previous = key;
        }
    }

    private void SealAll()
    {
        Seal(newest, newest.Last);
        newest = new SortedEntries();
        bytes = 0;
    }

    /// <summary>What waits to be written, behind a key and as far as it still counts.</summary>
    private IEnumerable<PendingEntry> Behind(SealedEntries seal, PendingKey after) => ((SortedEntries)seal.Entries).After(after).Where(entry => !IsGone(seal.Number, entry.Key));

    private void Set(in PendingEntry entry) => bytes += SizeOf(entry) - SizeOf(newest.Set(entry));

    private void Drop(PendingKey key) => bytes -= SizeOf(newest.Remove(key));

    private static int SizeOf(PendingEntry? entry) => entry is { } there ? EntryOverhead + (there.Value?.Length ?? 0) : 0;
}
