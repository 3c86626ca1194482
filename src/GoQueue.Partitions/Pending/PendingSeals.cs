using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Pending;

/// <summary>
/// Tracks a part's sealed entries and the limit up to which entries have expired. Applying the log never reads sealed entries. The leader
/// looks them up when needed and puts the required data into the record that it appends.
/// </summary>
/// <param name="isGone">
/// Returns whether a key has expired under the part's <see cref="Limit"/>, so that entries consumed in order need no individual removal.
/// Must be thread-safe.
/// </param>
public abstract class PendingSeals(Func<PendingKey, PendingKey, bool> isGone)
{
    private readonly List<SealedEntries> unwritten = [];
    private long lastSealBytes;

    /// <summary>The number of seals so far, whose entries the files hold.</summary>
    public long SealCount { get; private set; }

    /// <summary>The expiry limit. Entries for which <c>isGone</c> is true under it no longer exist.</summary>
    public PendingKey Limit { get; private set; } = PendingKey.Lowest;

    /// <summary>Sealed, and waiting to be written; the oldest first. Not part of the state.</summary>
    public IReadOnlyList<SealedEntries> Unwritten => unwritten;

    /// <summary>The memory of the entries that are not sealed yet. Not part of the state.</summary>
    public abstract long UnsealedBytes { get; }

    /// <summary>An estimate of the memory of <see cref="Unwritten"/>.</summary>
    public long UnwrittenBytes => unwritten.Count * lastSealBytes;

    /// <summary>Whether no file holds a live entry, so that a snapshot alone contains the whole state.</summary>
    public bool IsInMemory => SealCount == 0 || isGone(LastSealed, Limit);

    /// <summary>Whether the files serve point lookups, most of which miss.</summary>
    public virtual bool IsSearched => false;

    /// <summary>The most entries in a block of a file.</summary>
    public int MaxBlockEntries { get; init; } = int.MaxValue;

    private protected Func<PendingKey, PendingKey, bool> Rule => isGone;

    /// <summary>The highest key that was ever sealed.</summary>
    private PendingKey LastSealed { get; set; } = PendingKey.Lowest;

    /// <summary>Captures the current expiry limits.</summary>
    public virtual PendingLimits FreezeLimits() => new(isGone, Limit);

    /// <summary>Releases the oldest seal in <see cref="Unwritten"/> after its file is written.</summary>
    public void Written()
    {
        (unwritten[0].Entries as IDisposable)?.Dispose();
        unwritten.RemoveAt(0);
    }

    /// <summary>Discards the unwritten seals of a provisional state, which another snapshot will replace.</summary>
    public void ForgetUnwritten() => unwritten.Clear();

    /// <summary>Advances the limit. A lower value is ignored.</summary>
    private protected void AdvanceLimit(PendingKey limit) => Limit = limit > Limit ? limit : Limit;

    /// <summary>Sets the limit, even to a lower value. The caller must preserve the old limit for earlier seals.</summary>
    private protected void SetLimit(PendingKey limit) => Limit = limit;

    /// <param name="entries">At least one entry, sorted by unique key. Read by the writer thread.</param>
    /// <param name="last">An upper bound on their keys.</param>
    private protected void Seal(IReadOnlyCollection<PendingEntry> entries, PendingKey last, long bytes)
    {
        lastSealBytes = bytes;
        unwritten.Add(new SealedEntries(++SealCount, entries));
        LastSealed = last > LastSealed ? last : LastSealed;
    }

    /// <summary>Captures the seal count, last sealed key and limit for a snapshot section.</summary>
    private protected Action<IBufferWriter<byte>> FreezeSeals()
    {
        (long seals, PendingKey lastSealed, PendingKey limit) = (SealCount, LastSealed, Limit);
        return to =>
        {
            to.WriteInt64(seals);
            Write(to, lastSealed);
            Write(to, limit);
        };
    }

    private protected void ReadSeals(ref FieldReader from)
    {
        SealCount = from.ReadNumber();
        LastSealed = ReadKey(ref from);
        Limit = ReadKey(ref from);
    }

    private protected static void Write(IBufferWriter<byte> to, PendingKey key)
    {
        to.WriteInt64(key.First);
        to.WriteInt64(key.Second);
    }

    private protected static PendingKey ReadKey(ref FieldReader from) => new(from.ReadInt64(), from.ReadInt64());
}
