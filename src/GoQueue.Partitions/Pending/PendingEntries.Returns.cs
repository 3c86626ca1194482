using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Pending;

/// <content>
/// Rewinds the limit of a part that consumes its entries in order, after the limit advanced too far by mistake. Files are not rewritten, so
/// earlier seals keep the old limit until the part's limit reaches it again.
/// </content>
public sealed partial class PendingEntries
{
    /// <summary>Maximum outstanding rewinds. Reached only if a clock jumps back and forth; the limit is then not rewound.</summary>
    private const int MaxRewinds = 16;

    private const int RewindBytes = 4 + 8 + 16;

    private readonly List<(int Number, long Seals, PendingKey Limit)> rewinds = []; // oldest first, with decreasing limits

    /// <summary>Whether the limit was rewound and has not yet regained its earlier value.</summary>
    internal bool IsRewound => rewinds.Count > 0;

    /// <summary>The number of rewinds so far. Record it when looking up an entry and pass it to <see cref="IsPending"/> later.</summary>
    public int RewindCount { get; private set; }

    public override PendingLimits FreezeLimits() =>
        rewinds.Count == 0
            ? base.FreezeLimits()
            : new PendingLimits(Rule, Limit, [.. rewinds.Select(static one => (one.Seals, one.Limit))]);

    /// <summary>Returns whether an entry that was seen at the given rewind count is still pending.</summary>
    internal bool IsPending(PendingKey key, int knownReturns)
    {
        foreach ((int number, _, PendingKey limit) in rewinds)
        {
            if (number > knownReturns && key <= limit)
            {
                return false;
            }
        }

        return key > Limit;
    }

    /// <summary>Rewinds the limit. Returns false if too many rewinds are outstanding.</summary>
    internal bool TryRewind(PendingKey limit)
    {
        if (rewinds.Count == MaxRewinds)
        {
            return false;
        }

        if (newest.Count > 0)
        {
            SealAll();
        }

        rewinds.Add((++RewindCount, SealCount, Limit));
        SetLimit(limit);
        return true;
    }

    private bool IsGone(long seal, PendingKey key)
    {
        foreach ((_, long seals, PendingKey limit) in rewinds)
        {
            if (seal <= seals)
            {
                return Rule(key, limit);
            }
        }

        return Rule(key, Limit);
    }

    private Action<IBufferWriter<byte>> FreezeRewinds()
    {
        (int count, (int Number, long Seals, PendingKey Limit)[] frozen) = (RewindCount, [.. rewinds]);
        return to =>
        {
            to.WriteInt32(count);
            to.WriteInt32(frozen.Length);
            foreach ((int number, long seals, PendingKey limit) in frozen)
            {
                to.WriteInt32(number);
                to.WriteInt64(seals);
                Write(to, limit);
            }
        };
    }

    private void ReadRewinds(ref FieldReader from)
    {
        RewindCount = from.ReadInt32();
        for (int left = from.ReadCount(RewindBytes, MaxRewinds); left > 0; left--)
        {
            (int Number, long Seals, PendingKey Limit) one = (from.ReadInt32(), from.ReadNumber(), ReadKey(ref from));
            if (
                from.IsBroken
                || one.Number > RewindCount
                || one.Seals > SealCount
                || one.Limit <= Limit
                || (
                    rewinds.Count > 0
                    && (one.Number <= rewinds[^1].Number || one.Seals < rewinds[^1].Seals || one.Limit >= rewinds[^1].Limit)
                )
            )
            {
                from.Break();
                return;
            }

            rewinds.Add(one);
        }
    }
}
