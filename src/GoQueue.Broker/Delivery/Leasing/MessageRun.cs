using System.Runtime.InteropServices;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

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

    /// <summary>Sorts and merges runs in place, so that many receipts cost as little as a few. The list is not empty.</summary>
    public static List<MessageRun> Join(List<MessageRun> runs)
    {
        runs.Sort(static (one, other) => one.First.CompareTo(other.First));
        int last = 0;
        for (int i = 1; i < runs.Count; i++)
        {
            bool continues = runs[last].End == runs[i].First && runs[last].History == runs[i].History;
            last += continues ? 0 : 1;
            runs[last] = continues ? runs[last] with { Count = runs[last].Count + runs[i].Count } : runs[i];
        }

        runs.RemoveRange(last + 1, runs.Count - last - 1);
        return runs;
    }

    /// <summary>Divides sorted runs into at most a number of consecutive parts of similar size.</summary>
    public static IEnumerable<List<MessageRun>> Divide(List<MessageRun> runs, int parts) =>
        parts == 1
            ? [runs]
            : runs.SelectMany(
                    static run => Enumerable.Range(0, run.Count),
                    static (run, i) => run with { First = run.First + i, Count = 1 }
                )
                .Chunk(((runs.Sum(static run => run.Count) - 1) / parts) + 1)
                .Select(static some => Join([.. some]));

    public MessageRun Skip(int count) => new(First + count, Count - count, History);

    public MessageRun Failed() => new(First, Count, History.Failed());

    /// <summary>Returns parts that are either settled or unsettled. A purge or an offset commit can settle a part of a run.</summary>
    public IEnumerable<MessageRun> SplitAtSettled(GroupCursor? cursor)
    {
        for (MessageRun rest = this; rest.Count > 0; )
        {
            long settled = cursor?.SkipSettled(rest.First) - rest.First ?? 0;
            int count = settled > 0 ? (int)Math.Min(settled, rest.Count) : 1;
            while (settled == 0 && count < rest.Count && cursor?.IsSettled(rest.First + count) is not true)
            {
                count++;
            }

            yield return rest with
            {
                Count = count,
            };
            rest = rest.Skip(count);
        }
    }

    /// <summary>Returns the stored failure if the history does not include it yet.</summary>
    public FailedMessages? NewFailureIn(GroupCursor cursor) =>
        cursor.FailureOf(First) is { } failure && failure.Failures > History.Failures ? failure : null;

    private readonly record struct Overlap(OffsetRange Range) : IComparable<MessageRun>
    {
        public int CompareTo(MessageRun other) =>
            Range.End <= other.First ? -1
            : Range.First >= other.End ? 1
            : 0;
    }
}
