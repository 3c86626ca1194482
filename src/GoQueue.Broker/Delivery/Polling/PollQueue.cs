using System.Numerics;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>
/// The polls of a group that read the same partitions, and their choice of the next partition: first the lane, by the topic's weights over
/// all ready partitions, and then the partition that has waited longest in that lane. Guarded by the dispatcher's lock.
/// </summary>
internal sealed class PollQueue(TopicPartition[] partitions, PartitionEntry[] entries)
{
    private readonly LaneScheduler scheduler = new();
    private readonly long[] usualCost = [1, 1, 1, 1, 1]; // of one visit, by lane

    public TopicPartition[] Partitions => partitions;

    public PartitionEntry[] Entries => entries;

    public LinkedList<PollTicket> Waiters { get; } = [];

    /// <summary>The number of polls that use this queue, whether or not they wait.</summary>
    public int Users { get; set; }

    /// <summary>Returns the next visit of a walk, or null if no partition is left for it.</summary>
    public Visit? Choose(PollTicket poll, WalkMode mode, int maxMessages, Func<TopicId, LaneShares> sharesOf, TimeSpan now)
    {
        int union = 0;

        bool isAnyFree = false;
        foreach (PartitionEntry entry in entries)
        {
            if (IsCandidate(entry, poll, mode))
            {
                union |= entry.Readiness.Lanes;
                isAnyFree |= !poll.WasWoken || mode == WalkMode.All || entry.Visitors < entry.Width;
            }
        }

        if (!isAnyFree)
        {
            return null;
        }

        PartitionEntry oldest = Oldest(poll, mode, PartitionEntry.AnyLane, out int candidates)!;
        if (mode != WalkMode.ByPriority || candidates == 1)
        {
            return new Visit(oldest, maxMessages);
        }

        LaneShares shares = sharesOf(oldest.Partition.Topic);
        bool isContested = BitOperations.PopCount((uint)union) > 1;

        Span<bool> hasMessages = stackalloc bool[usualCost.Length];
        for (int i = 0; i < hasMessages.Length; i++)
        {
            hasMessages[i] = (union & (1 << i)) != 0;
        }

        PriorityLane lane = scheduler.Next(hasMessages, shares, now);
        if (!isContested)
        {
            scheduler.Served(lane, now);
            return new Visit(oldest, maxMessages);
        }

        // The estimate keeps concurrent polls from all choosing the same lane.
        scheduler.Refund(lane, -usualCost[(int)lane]);
        PartitionEntry chosen = Oldest(poll, mode, (int)lane, out _)!;
        return new Visit(chosen, ShareOf(lane, union, shares, maxMessages))
        {
            Lane = lane,
            MayFill = !IsAnyAsUrgent(poll, chosen, lane),
            Estimate = usualCost[(int)lane],
            Shares = shares,
        };
    }

    /// <summary>Replaces the estimate of a visit by what the visit delivered.</summary>
    /// <param name="costs">By lane; empty if nothing was delivered.</param>
    public void Charge(in Visit visit, ReadOnlySpan<long> costs, TimeSpan now)
    {
        if (visit.Lane is not { } chosen)
        {
            return;
        }

        scheduler.Refund(chosen, visit.Estimate);
        for (int lane = 0; lane < costs.Length; lane++)
        {
            if (costs[lane] > 0)
            {
                scheduler.Spend((PriorityLane)lane, costs[lane], now);
                usualCost[lane] = costs[lane];
            }
        }
    }

    private static bool IsCandidate(PartitionEntry entry, PollTicket poll, WalkMode mode) =>
        (entry.Readiness.Lanes != 0 || mode == WalkMode.All) && !poll.Visited.Contains(entry);

    /// <summary>Returns the part of a poll that a lane may fill from one partition while other lanes have messages.</summary>
    private static int ShareOf(PriorityLane lane, int union, LaneShares shares, int maxMessages)
    {
        PriorityLane[] waiting = Array.FindAll(LaneShares.Order, one => (union & Readiness.BitOf(one)) != 0);
        return shares.IsStrict
            ? (lane == waiting[0] ? maxMessages : 1)
            : (int)Math.Ceiling((double)maxMessages * shares.QuantumOf(lane) / waiting.Sum(shares.QuantumOf));
    }

    /// <summary>Returns whether another partition that the poll can still visit has messages of the lane or of a more urgent one.</summary>
    private bool IsAnyAsUrgent(PollTicket poll, PartitionEntry chosen, PriorityLane lane)
    {
        int urgent = LaneShares.Order.TakeWhile(one => one != lane).Append(lane).Sum(Readiness.BitOf);
        return Array.Exists(entries, entry => entry != chosen && (entry.Readiness.Lanes & urgent) != 0 && !poll.Visited.Contains(entry));
    }

    private PartitionEntry? Oldest(PollTicket poll, WalkMode mode, int lane, out int candidates)
    {
        PartitionEntry? oldest = null;
        candidates = 0;
        foreach (PartitionEntry entry in entries)
        {
            if (IsCandidate(entry, poll, mode) && (lane == PartitionEntry.AnyLane || (entry.Readiness.Lanes & (1 << lane)) != 0))
            {
                candidates++;
                if (oldest is null || (entry.Visitors, entry.Turns[lane]).CompareTo((oldest.Visitors, oldest.Turns[lane])) < 0)
                {
                    oldest = entry;
                }
            }
        }

        return oldest;
    }
}

internal enum WalkMode
{
    /// <summary>Visits the ready partitions, and chooses the lanes.</summary>
    ByPriority,

    /// <summary>Visits the ready partitions in rotation.</summary>
    Ready,

    /// <summary>Visits every partition, so that each leader sees an exclusive member's assignment and last received delivery.</summary>
    All,
}

/// <summary>One lease request that a dispatcher has chosen. Pass it to <see cref="GroupDispatcher.EndVisit"/> afterwards.</summary>
internal readonly record struct Visit(PartitionEntry Entry, int MaxMessages)
{
    /// <summary>Null leaves the choice to the partition.</summary>
    public PriorityLane? Lane { get; init; }

    /// <inheritdoc cref="LeaseOrigin.MayFill"/>
    public bool MayFill { get; init; }

    /// <summary>What the lane was charged in advance.</summary>
    public long Estimate { get; init; }

    public LaneShares Shares { get; init; }

    /// <summary>The dispatcher's event count before the request.</summary>
    public long SentAt { get; init; }
}
