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
    public bool Covers(Offset id) => id < Before && Schedules.BinarySearch(id.Value) < 0;

    internal void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(Before.Value);
        to.WriteInt32(Schedules.Length);
        foreach (long id in Schedules)
        {
            to.WriteInt64(id);
        }
    }

    internal static DelayedPurge Read(ref FieldReader from)
    {
        Offset before = new(from.ReadNumber());
        long[] schedules = new long[from.ReadCount(sizeof(long), int.MaxValue)];
        for (int i = 0; i < schedules.Length; i++)
        {
            schedules[i] = from.ReadNumber();
            if (i > 0 && schedules[i] <= schedules[i - 1])
            {
                from.Break();
            }
        }

        return new DelayedPurge(before, [.. schedules]);
    }
}
