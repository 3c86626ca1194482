using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>
/// Selects the next non-empty lane by deficit round robin (P2). Each round gives every lane a quantum, and the most urgent lane spends
/// first. Overspending carries into the next round. An empty lane keeps at most one round's credit, so that a single urgent message is
/// delivered immediately.
/// </summary>
/// <remarks>
/// A non-empty lane's share is proportional to its weight, to within one message and one quantum per lane (P3). In strict mode the most
/// urgent non-empty lane goes first. In both modes, a lane starved for <see cref="LongestWait"/> preempts the others: for one message, or
/// in strict mode for as many messages as its weight. The caller provides time and locking.
/// </remarks>
internal sealed class LaneScheduler
{
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The quantum per unit of weight, in bytes. Small, so that shares hold even over a few messages. A larger message uses several rounds
    /// of credit.
    /// </summary>
    public const long QuantumPerWeight = 32;

    private readonly long[] credit = new long[5]; // this array and the following are indexed by lane
    private readonly bool[] isWaiting = new bool[5];
    private readonly TimeSpan?[] passedOverSince = new TimeSpan?[5]; // null if the lane has not been skipped since it was last served
    private readonly int[] owed = new int[5]; // messages that a starved lane may deliver first

    /// <summary>Returns the lane that delivers next.</summary>
    /// <param name="hasMessages">Indexed by lane; at least one entry must be true.</param>
    public PriorityLane Next(ReadOnlySpan<bool> hasMessages, in LaneShares shares, TimeSpan now)
    {
        UpdateStarvation(hasMessages, shares, now);
        if (LongestStarved(now) is { } starved)
        {
            return starved; // ahead of the remaining bursts of other lanes
        }

        foreach (PriorityLane lane in LaneShares.Order)
        {
            if (owed[(int)lane] > 0)
            {
                return lane;
            }
        }

        while (true)
        {
            foreach (PriorityLane lane in LaneShares.Order)
            {
                if (hasMessages[(int)lane] && (shares.IsStrict || credit[(int)lane] > 0))
                {
                    return lane;
                }
            }

            BeginRounds(hasMessages, shares);
        }
    }

    /// <summary>Charges a lane for a message delivered while other lanes were waiting.</summary>
    public void Spend(PriorityLane lane, long cost, TimeSpan now)
    {
        credit[(int)lane] -= cost;
        Served(lane, now);
    }

    /// <summary>Refunds the cost of messages that were not delivered.</summary>
    public void Refund(PriorityLane lane, long cost) => credit[(int)lane] += cost;

    /// <summary>Records a delivery for starvation tracking.</summary>
    public void Served(PriorityLane lane, TimeSpan now)
    {
        for (int other = 0; other < isWaiting.Length; other++)
        {
            passedOverSince[other] = isWaiting[other] ? passedOverSince[other] ?? now : null;
        }

        passedOverSince[(int)lane] = null;
        owed[(int)lane] = Math.Max(0, owed[(int)lane] - 1);
    }

    private PriorityLane? LongestStarved(TimeSpan now)
    {
        PriorityLane? longest = null;
        TimeSpan since = now - LongestWait + TimeSpan.FromTicks(1);
        foreach (PriorityLane lane in LaneShares.Order)
        {
            if (isWaiting[(int)lane] && passedOverSince[(int)lane] is { } passed && passed < since)
            {
                (longest, since) = (lane, passed);
            }
        }

        return longest;
    }

    private void UpdateStarvation(ReadOnlySpan<bool> hasMessages, in LaneShares shares, TimeSpan now)
    {
        hasMessages.CopyTo(isWaiting);
        for (int lane = 0; lane < isWaiting.Length; lane++)
        {
            bool waitsTooLong = now - passedOverSince[lane] >= LongestWait;
            owed[lane] =
                !isWaiting[lane] ? 0
                : waitsTooLong && owed[lane] == 0 ? shares.StarvationBurstOf((PriorityLane)lane)
                : owed[lane];
        }
    }

    /// <summary>Adds as many rounds of credit as are needed for a non-empty lane to deliver.</summary>
    private void BeginRounds(ReadOnlySpan<bool> hasMessages, in LaneShares shares)
    {
        long rounds = long.MaxValue;
        for (int lane = 0; lane < credit.Length; lane++)
        {
            rounds = hasMessages[lane] ? Math.Min(rounds, (-credit[lane] / shares.QuantumOf((PriorityLane)lane)) + 1) : rounds;
        }

        for (int lane = 0; lane < credit.Length; lane++)
        {
            long quantum = shares.QuantumOf((PriorityLane)lane);
            credit[lane] += rounds * quantum;
            credit[lane] = hasMessages[lane] ? credit[lane] : Math.Min(quantum, credit[lane]);
        }
    }
}
