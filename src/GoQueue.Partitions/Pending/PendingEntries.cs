using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Pending;

/// <summary>
/// A sorted map of long-lived entries that can exceed memory. The newest entries are in memory. At the size limit they are all sealed into
/// a file, at the same log record on every replica.
/// </summary>
/// <param name="isGone">See <see cref="PendingSeals"/>.</param>
public sealed partial class PendingEntries(Func<PendingKey, PendingKey, bool> isGone) : PendingSeals(isGone)
{
    /// <summary>The in-memory size that triggers a seal. Each entry counts as its value plus <see cref="EntryOverhead"/>.</summary>
    public const int MaxBytes = 2 << 20;

    /// <summary>The approximate memory overhead per entry.</summary>
    private const int EntryOverhead = 100;
    private const int EntryHead = 8 + 8 + 1 + 4;

    private SortedEntries newest = new();
    private long bytes;

    public override long UnsealedBytes => bytes;

    public bool IsUnused => SealCount == 0 && newest.Count == 0 && Limit == PendingKey.Lowest;

    /// <summary>Returns a sorted copy of the in-memory entries in <c>(after, upTo]</c>, including tombstones.</summary>
    public PendingEntry[] Between(PendingKey after, PendingKey upTo) => [.. After(after).TakeWhile(entry => entry.Key <= upTo)];

    /// <summary>Enumerates the in-memory entries after a key, including tombstones. The map must not change meanwhile.</summary>
    public IEnumerable<PendingEntry> After(PendingKey after) =>
        Unwritten.Count == 0
            ? newest.After(after)
            : PendingMerge.Of([newest.After(after), .. Unwritten.Reverse().Select(seal => LiveEntriesAfter(seal, after))]);

    /// <summary>Returns the lowest in-memory key after the given one, or null.</summary>
    public PendingKey? FirstAfter(PendingKey after) =>
        Unwritten
            .Select(seal => LiveEntriesAfter(seal, after))
            .Append(newest.After(after))
            .Min(static entries => entries.Select(static entry => (PendingKey?)entry.Key).FirstOrDefault());

    /// <summary>Returns the unsealed entries in <c>(after, upTo]</c>.</summary>
    internal PendingEntry[] NewestBetween(PendingKey after, PendingKey upTo) =>
        [.. newest.After(after).TakeWhile(entry => entry.Key <= upTo)];

    /// <summary>The value of an entry that is in memory; empty when it is not, or removed.</summary>
    internal ReadOnlyMemory<byte> ValueOf(PendingKey key) => newest.Find(key)?.Value ?? default;

    internal void Put(PendingKey key, ReadOnlyMemory<byte> value) => Set(new PendingEntry(key, value));

    /// <summary>Removes an entry, using a tombstone if it may be in a file.</summary>
    /// <param name="isPutOnce">Whether an unsealed entry is certain to be in no file.</param>
    internal void Remove(PendingKey key, bool isPutOnce = false)
    {
        if (SealCount == 0 || (isPutOnce && newest.Find(key) is { IsRemoved: false }))
        {
            Drop(key);
        }
        else
        {
            Set(new PendingEntry(key, null));
        }
    }

    /// <summary>Advances the limit and drops the entries that it expires. A lower limit is ignored.</summary>
    /// <param name="inMemory">The expired keys that may be in memory.</param>
    internal void AdvanceLimit(PendingKey limit, IEnumerable<PendingKey> inMemory)
    {
        AdvanceLimit(limit);
        rewinds.RemoveAll(one => one.Limit <= Limit);
        foreach (PendingKey key in inMemory)
        {
            Drop(key);
        }
    }

    /// <summary>Called by the part at the end of each record, so that what belongs together is sealed together.</summary>
    internal void SealIfFull(int maxBytes = MaxBytes)
    {
        if (bytes > maxBytes)
        {
            SealAll();
        }
    }

    /// <summary>Captures the state for a snapshot section. Sealed entries are represented by the seal count.</summary>
    internal Action<IBufferWriter<byte>> Freeze()
    {
        (Action<IBufferWriter<byte>> seals, Action<IBufferWriter<byte>> times, PendingEntry[] entries) = (
            FreezeSeals(),
            FreezeRewinds(),
            [.. newest]
        );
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

    /// <summary>Loads the empty map. Marks the reader as broken if the data is malformed.</summary>
    internal void Read(ref FieldReader from)
    {
        ReadSeals(ref from);
        ReadRewinds(ref from);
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
        Seal(newest, newest.Last, bytes);
        newest = new SortedEntries();
        bytes = 0;
    }

    /// <summary>Returns an unwritten seal's live entries after a key.</summary>
    private IEnumerable<PendingEntry> LiveEntriesAfter(SealedEntries seal, PendingKey after) =>
        ((SortedEntries)seal.Entries).After(after).Where(entry => !IsGone(seal.Number, entry.Key));

    private void Set(in PendingEntry entry) => bytes += SizeOf(entry) - SizeOf(newest.Set(entry));

    private void Drop(PendingKey key) => bytes -= SizeOf(newest.Remove(key));

    private static int SizeOf(PendingEntry? entry) => entry is { } there ? EntryOverhead + (there.Value?.Length ?? 0) : 0;
}
