using System.Runtime.InteropServices;
using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Consecutive messages with the same attempt counts.</summary>
internal readonly record struct MessageRun(Offset First, int Count, DeliveryAttempts History)
{
    public Offset End => First + Count;

    public OffsetRange Range => new(First, End);

    /// <summary>Returns one run for each message, in order.</summary>
    public static List<MessageRun> Of(IEnumerable<Offset> messages) =>
        [.. messages.Order().Select(static one => new MessageRun(one, 1, default))];

    /// <summary>Returns the index of a run that overlaps a range, or a negative number. The runs are sorted and disjoint.</summary>
    public static int Find(List<MessageRun> runs, OffsetRange range) => CollectionsMarshal.AsSpan(runs).BinarySearch(new Overlap(range));

    private readonly record struct Overlap(OffsetRange Range) : IComparable<MessageRun>
    {
        public int CompareTo(MessageRun other) =>
            Range.End <= other.First ? -1
            : Range.First >= other.End ? 1
            : 0;
    }
}
