using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Pending;

/// <summary>
/// What a part keeps for long, as far as it is not in memory: entries that were sealed, and the limit behind which they count no more. The fold never reads them back: a leader that has to know
/// an older entry looks it up, and what it decides carries what the fold needs.
/// </summary>
/// <param name="isGone">Whether an entry is left behind, by its key and the part's <see cref="Limit"/>: so a part that takes its entries in order does not have to remove them one by one. Also asked by other threads.</param>
public abstract class PendingSeals(Func<PendingKey, PendingKey, bool> isGone)
{
    private readonly List<SealedEntries> unwritten = [];

    /// <summary>How often entries were sealed: the files hold those.</summary>
    public long SealCount { get; private set; }

    /// <summary>The part has left everything behind that its rule calls gone under it.</summary>
    public PendingKey Limit { get; private set; } = PendingKey.Lowest;

    /// <summary>Sealed, and waiting to be written; the oldest first. Not part of the state.</summary>
    public IReadOnlyList<SealedEntries> Unwritten => unwritten;

    /// <summary>No file holds anything that still counts: a snapshot of the state is all of it.</summary>
    public bool IsInMemory => SealCount == 0 || isGone(LastSealed, Limit);

    /// <summary>Single keys are looked for, most of which are not there.</summary>
    public virtual bool IsSearched => false;

    private protected Func<PendingKey, PendingKey, bool> Rule => isGone;

    /// <summary>The highest key that was ever sealed.</summary>
    private PendingKey LastSealed { get; set; } = PendingKey.Lowest;

    /// <summary>Which entries are gone, as they are now.</summary>
    public virtual PendingLimits FreezeLimits() => new(isGone, Limit);

    /// <summary>The oldest of <see cref="Unwritten"/> is in its file.</summary>
    public void Written()
    {
        (unwritten[0].Entries as IDisposable)?.Dispose();
        unwritten.RemoveAt(0);
    }

    /// <summary>This state is not one to be kept: what was sealed is made again from another snapshot.</summary>
    public void ForgetUnwritten() => unwritten.Clear();

    /// <summary>The limit never goes back.</summary>
    private protected void LeaveBehind(PendingKey limit) => Limit = limit > Limit ? limit : Limit;

    /// <summary>The only exception: from now on another limit holds. The part sees to it that older seals keep theirs.</summary>
    private protected void SetLimit(PendingKey limit) => Limit = limit;

    /// <param name="entries">By rising key, none twice, at least one. Read by the thread that writes them.</param>
    /// <param name="last">No key among them is higher.</param>
    private protected void Seal(IReadOnlyCollection<PendingEntry> entries, PendingKey last)
    {
        unwritten.Add(new SealedEntries(++SealCount, entries));
        LastSealed = last > LastSealed ? last : LastSealed;
    }

    /// <summary>What is sealed stands in a section as a number.</summary>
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
