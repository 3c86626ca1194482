using System.Runtime.CompilerServices;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.Lanes;

/// <summary>The message counts per lane from one offset up to the next range.</summary>
internal struct LaneStretch(Offset first)
{
    private Counts counts;

    public Offset First { get; } = first;

    /// <summary>Whether any message in the range has a fairness key.</summary>
    public bool HasKeys { get; set; }

    public readonly long Total => (long)counts[0] + counts[1] + counts[2] + counts[3] + counts[4];

    /// <summary>Whether all messages have normal priority and no fairness key.</summary>
    public readonly bool IsPlain => !HasKeys && counts[(int)PriorityLane.Normal] == Total;

    public readonly int CountOf(PriorityLane lane) => counts[(int)lane];

    public void Add(PriorityLane lane, int messages) => counts[(int)lane] = (int)Math.Min(int.MaxValue, (long)counts[(int)lane] + messages);

    /// <summary>Merges the following range into this one.</summary>
    public void Join(in LaneStretch next)
    {
        HasKeys |= next.HasKeys;
        for (PriorityLane lane = PriorityLane.Normal; lane <= PriorityLane.Background; lane++)
        {
            Add(lane, next.CountOf(lane));
        }
    }

    [InlineArray(5)]
    private struct Counts
    {
        private int first;
    }
}
