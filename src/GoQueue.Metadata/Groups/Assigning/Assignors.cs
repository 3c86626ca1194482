using GoQueue.Core;

namespace GoQueue.Metadata.Groups.Assigning;

/// <summary>
/// Computes a group's target partition assignment. Pure and stable: the same members and ownership give the same result on every node, and
/// running it on its own result changes nothing.
/// </summary>
internal static class Assignors
{
    /// <param name="holdings">The current owners, by topic and partition.</param>
    /// <returns>Member indexes by topic and partition. A partition is unassigned if no member subscribes to its topic.</returns>
    public static int[][] Assign(Assignor assignor, Subscriptions subscriptions, IReadOnlyList<Holding[]> holdings) =>
        assignor switch
        {
            Assignor.Sticky => new StickyAssignment(subscriptions, holdings).Run(),
            Assignor.Range => AssignRanges(subscriptions, holdings),
            Assignor.RoundRobin => AssignRoundRobin(subscriptions, holdings),
            Assignor.Single => AssignToOne(subscriptions, holdings),
            _ => throw new InvariantViolationException($"assignor {assignor} has no rule"),
        };

    /// <summary>Assigns contiguous ranges per topic. If the partitions do not divide evenly, the first members get one extra.</summary>
    private static int[][] AssignRanges(Subscriptions subscriptions, IReadOnlyList<Holding[]> holdings)
    {
        int[][] target = new int[holdings.Count][];
        for (int topic = 0; topic < target.Length; topic++)
        {
            int[] readers = [.. Enumerable.Range(0, subscriptions.Members.Count).Where(member => subscriptions.Reads(member, topic))];
            int[] owners = new int[holdings[topic].Length];
            for (int i = 0; i < owners.Length; i++)
            {
                // The member whose share [k * P / n, (k + 1) * P / n) holds i, with the larger shares first.
                owners[i] = readers.Length == 0 ? Subscriptions.Unassigned : readers[ShareOf(i, owners.Length, readers.Length)];
            }

            target[topic] = owners;
        }

        return target;
    }

    private static int ShareOf(int partition, int partitions, int readers)
    {
        int smaller = partitions / readers;
        int larger = partitions % readers; // The number of members with one extra partition.
        int inLarger = larger * (smaller + 1);
        return partition < inLarger ? partition / (smaller + 1) : larger + ((partition - inLarger) / smaller);
    }

    /// <summary>
    /// Assigns each topic to a single member. The current reader keeps the topic. An unassigned topic goes to the reader of another topic,
    /// or else to the oldest member.
    /// </summary>
    private static int[][] AssignToOne(Subscriptions subscriptions, IReadOnlyList<Holding[]> holdings)
    {
        int[] byAge = [.. Enumerable.Range(0, subscriptions.Members.Count).OrderBy(member => subscriptions.Members[member].Id.Number)];
        int[] active = [.. holdings.SelectMany(ReadersOf), .. byAge];
        int[][] target = new int[holdings.Count][];
        for (int topic = 0; topic < target.Length; topic++)
        {
            int reader = ReadersOf(holdings[topic])
                .Concat(active)
                .Where(member => subscriptions.Reads(member, topic))
                .DefaultIfEmpty(Subscriptions.Unassigned)
                .First();
            target[topic] = [.. Enumerable.Repeat(reader, holdings[topic].Length)];
        }

        return target;

        static IEnumerable<int> ReadersOf(Holding[] topic) =>
            topic
                .Where(holding => holding.Member != Subscriptions.Unassigned)
                .OrderBy(holding => holding.IsLeaving)
                .Select(holding => holding.Member);
    }

    /// <summary>Assigns round-robin across all topics, skipping members that do not subscribe to the topic.</summary>
    private static int[][] AssignRoundRobin(Subscriptions subscriptions, IReadOnlyList<Holding[]> holdings)
    {
        int count = subscriptions.Members.Count;
        int next = 0;
        int[][] target = new int[holdings.Count][];
        for (int topic = 0; topic < target.Length; topic++)
        {
            target[topic] = new int[holdings[topic].Length];
            for (int i = 0; i < target[topic].Length; i++)
            {
                int tried = 0;
                while (tried < count && !subscriptions.Reads(next, topic))
                {
                    next = (next + 1) % count;
                    tried++;
                }

                target[topic][i] = tried < count ? next : Subscriptions.Unassigned;
                next = (next + 1) % count;
            }
        }

        return target;
    }
}
