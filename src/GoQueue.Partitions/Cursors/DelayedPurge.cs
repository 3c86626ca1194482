using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Cursors;

/// <summary>The delayed messages that one group has purged. They are settled for that group when they become due.</summary>
/// <param name="Before">Messages that were scheduled below this offset are purged.</param>
/// <param name="Schedules">The sorted ids of the recurring schedules, whose runs are not purged.</param>
public sealed record DelayedPurge(Offset Before, ImmutableArray<long> Schedules)
{
    /// <summary>The most delayed messages that a group can have cancelled one by one in a partition.</summary>
    public const int MaxSkipped = 100_000;

    internal static readonly DelayedPurge Nothing = new(Offset.Zero, []);

    /// <summary>The ids of the pending messages that the group has cancelled one by one. Requires format level 3.</summary>
    public ImmutableSortedSet<long> Skipped { get; init; } = [];

    public bool Covers(Offset id) => (id < Before && Schedules.BinarySearch(id.Value) < 0) || Skipped.Contains(id.Value);

    internal static void WriteIds(IBufferWriter<byte> to, IReadOnlyCollection<long> ids)
    {
        to.WriteInt32(ids.Count);
        foreach (long id in ids)
        {
            to.WriteInt64(id);
        }
    }

    /// <summary>Reads ids in ascending order.</summary>
    internal static long[] ReadIds(ref FieldReader from)
    {
        long[] ids = new long[from.ReadCount(sizeof(long), int.MaxValue)];
        for (int i = 0; i < ids.Length; i++)
        {
            ids[i] = from.ReadNumber();
            if (i > 0 && ids[i] <= ids[i - 1])
            {
                from.Break();
            }
        }

        return ids;
    }

    internal void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(Before.Value);
        WriteIds(to, Schedules);
    }

    internal static DelayedPurge Read(ref FieldReader from)
    {
        Offset before = new(from.ReadNumber());
        return new DelayedPurge(before, [.. ReadIds(ref from)]);
    }
}
