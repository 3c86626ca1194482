namespace GoQueue.Metadata.Groups.Assigning;

/// <summary>
/// The sticky assignor. Members keep their partitions, and unassigned partitions go to the least loaded member. Partitions then move from
/// the most to the least loaded member until loads differ by at most one. With equal subscriptions, this makes the fewest possible moves.
/// With different subscriptions, no single further move improves the balance.
/// </summary>
internal sealed class StickyAssignment
{
    private readonly Subscriptions subscriptions;
    private readonly int[][] target;
    private readonly List<(int Topic, int Partition)>[] held;

    /// <summary>The members of each subscription class, least loaded first.</summary>
    private readonly SortedSet<(int Load, int Member)>[] takers;

    public StickyAssignment(Subscriptions subscriptions, IReadOnlyList<Holding[]> holdings)
    {
        this.subscriptions = subscriptions;
        target = [.. holdings.Select(topic => Array.ConvertAll(topic, holding => holding.Member))];
        held = [.. subscriptions.Members.Select(_ => new List<(int, int)>())];
        HoldWhere(holdings, isLeaving: false);
        HoldWhere(holdings, isLeaving: true); // Added last, so these partitions move first.
        takers = [.. Enumerable.Range(0, subscriptions.ClassCount).Select(_ => new SortedSet<(int, int)>())];
        for (int member = 0; member < held.Length; member++)
        {
            takers[subscriptions.ClassOf(member)].Add((held[member].Count, member));
        }
    }

    public int[][] Run()
    {
        for (int topic = 0; topic < target.Length; topic++)
        {
            for (int i = 0; i < target[topic].Length; i++)
            {
                if (target[topic][i] == Subscriptions.Unassigned && LeastLoaded(topic) is { } taker)
                {
                    Give((topic, i), taker);
                }
            }
        }

        while (Balance())
        {
            // a move between two members can make one possible for a third
        }

        return target;
    }

    private void HoldWhere(IReadOnlyList<Holding[]> holdings, bool isLeaving)
    {
        for (int topic = 0; topic < holdings.Count; topic++)
        {
            for (int i = 0; i < holdings[topic].Length; i++)
            {
                Holding holding = holdings[topic][i];
                if (holding.Member == Subscriptions.Unassigned || holding.IsLeaving != isLeaving)
                {
                    continue;
                }

                if (subscriptions.Reads(holding.Member, topic))
                {
                    held[holding.Member].Add((topic, i));
                }
                else
                {
                    target[topic][i] = Subscriptions.Unassigned;
                }
            }
        }
    }

    /// <summary>
    /// Returns true if any partition moved. Terminates because every move reduces the load difference between two members.
    /// </summary>
    private bool Balance()
    {
        bool hasMoved = false;
        SortedSet<(int Load, int Member)> givers = [.. held.Select((partitions, member) => (partitions.Count, member))];
        while (givers.Count > 0)
        {
            (int Load, int Member) most = givers.Max;
            givers.Remove(most);
            if (FindMove(most.Member) is not { } move)
            {
                continue; // No other member can currently take a partition from this one.
            }

            bool mayTakerGive = givers.Remove((held[move.Taker].Count, move.Taker));
            Take(most.Member, move.Place);
            Give(move.Partition, move.Taker);
            givers.Add((held[most.Member].Count, most.Member));
            if (mayTakerGive)
            {
                givers.Add((held[move.Taker].Count, move.Taker));
            }

            hasMoved = true;
        }

        return hasMoved;
    }

    private (int Place, (int Topic, int Partition) Partition, int Taker)? FindMove(int giver)
    {
        int tried = -1;
        for (int place = held[giver].Count - 1; place >= 0; place--)
        {
            (int Topic, int Partition) partition = held[giver][place];
            if (partition.Topic != tried && LeastLoaded(partition.Topic) is { } taker && held[giver].Count - held[taker].Count >= 2)
            {
                return (place, partition, taker);
            }

            tried = partition.Topic;
        }

        return null;
    }

    private int? LeastLoaded(int topic)
    {
        (int Load, int Member)? least = null;
        for (int i = 0; i < takers.Length; i++)
        {
            if (subscriptions.ClassReads(i, topic) && (least is null || takers[i].Min.CompareTo(least.Value) < 0))
            {
                least = takers[i].Min;
            }
        }

        return least?.Member;
    }

    private void Take(int member, int place)
    {
        SortedSet<(int Load, int Member)> peers = takers[subscriptions.ClassOf(member)];
        peers.Remove((held[member].Count, member));
        held[member].RemoveAt(place);
        peers.Add((held[member].Count, member));
    }

    private void Give((int Topic, int Partition) partition, int member)
    {
        SortedSet<(int Load, int Member)> peers = takers[subscriptions.ClassOf(member)];
        peers.Remove((held[member].Count, member));
        held[member].Add(partition);
        peers.Add((held[member].Count, member));
        target[partition.Topic][partition.Partition] = member;
    }
}
