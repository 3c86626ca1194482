using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Shares;

namespace GoQueue.Server.Tests.Kafka;

public sealed class HeldMessagesTests
{
    /// <summary>Leased in ranges and settled in others, as a table with a row for each offset would have it.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Offsets_find_the_delivery_that_the_consumer_has(int seed)
    {
        Random random = new(seed);
        HeldMessages held = new();
        SortedDictionary<long, long> expected = [];
        for (long delivery = 1; delivery <= 500; delivery++)
        {
            (long first, int count) = (random.Next(200), random.Next(1, 30));
            if (random.Next(2) == 0)
            {
                held.Add([new LeasedRange(new Offset(first), count, delivery, 1)]);
                for (long offset = first; offset < first + count; offset++)
                {
                    expected[offset] = delivery;
                }
            }
            else
            {
                List<(long Offset, long Delivery)> taken = [];
                int number = held.Take(new Offset(first), new Offset(first + count), range => taken.AddRange(Each(range)));
                Assert.Equal(
                    expected.Where(one => one.Key >= first && one.Key < first + count).Select(static one => (one.Key, one.Value)),
                    taken
                );
                Assert.Equal(taken.Count, number);
                taken.ForEach(one => expected.Remove(one.Offset));
            }

            Assert.Equal(expected.Select(static one => (one.Key, one.Value)), held.All.SelectMany(Each));
        }
    }

    private static IEnumerable<(long Offset, long Delivery)> Each(LeasedRange range) =>
        Enumerable.Range(0, range.Count).Select(i => (range.First.Value + i, range.Delivery));
}
