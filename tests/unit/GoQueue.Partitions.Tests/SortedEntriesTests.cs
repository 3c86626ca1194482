using GoQueue.Core;
using GoQueue.Partitions.Pending;

namespace GoQueue.Partitions.Tests;

public sealed class SortedEntriesTests
{
    /// <summary>Keys that rise, that fall, and that come in any order; then all of them leave.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, -1)]
    [InlineData(3, 0)]
    public void They_are_what_a_sorted_dictionary_has_after_the_same_changes(int seed, int direction)
    {
        Random random = new(seed);
        SortedEntries entries = new();
        SortedDictionary<PendingKey, PendingEntry> expected = [];
        for (int step = 0; step < 5000; step++)
        {
            PendingKey key = direction == 0 ? new(random.Next(1000), random.Next(2)) : new(direction * (step - random.Next(3)), 0);
            PendingEntry? before = expected.TryGetValue(key, out PendingEntry known) ? known : null;
            Assert.Equal(before, entries.Find(key));
            if (random.Next(4) == 0)
            {
                Assert.Equal(before, entries.Remove(key));
                expected.Remove(key);
            }
            else
            {
                Assert.Equal(before, entries.Set(expected[key] = new PendingEntry(key, new byte[1])));
            }

            if (step % 250 == 0)
            {
                Assert.Equal(expected.Values.Where(entry => entry.Key > key), entries.After(key));
            }
        }

        Assert.Equal(expected.Values, entries);
        Assert.Equal((expected.Count, expected.Keys.Last()), (entries.Count, entries.Last));
        Assert.All(expected.Values.OrderBy(_ => random.Next()), entry => Assert.Equal(entry, entries.Remove(entry.Key)));
        Assert.Empty(entries);
    }
}
