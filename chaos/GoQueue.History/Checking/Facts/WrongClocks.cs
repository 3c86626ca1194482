using GoQueue.History.Events;

namespace GoQueue.History.Checking.Facts;

/// <summary>
/// Tracks when clock faults may excuse early or late delivery (docs/internals/rules.md DL6). Peers correct a single clock once it is 5 s
/// off. A forward jump of most clocks is no excuse at first, because brokers wait a minute before accepting it. Fast-running clocks are an
/// excuse, as is a jump for a broker that starts during it.
/// </summary>
internal sealed class WrongClocks(int nodes)
{
    private const long Second = 1_000_000_000;

    /// <summary>The skew at which a clock is corrected, plus time for the peers to respond.</summary>
    private const long Uncorrected = 6 * Second;

    /// <summary>Slightly less than the time that brokers wait before accepting a jump.</summary>
    private const long Believed = 55 * Second;

    /// <summary>The time for a restored clock to take effect and for messages due by the skewed clock to be observed.</summary>
    private const long Grace = 5 * Second;

    /// <summary>A broker that knew only a lagging clock treats its correction as a forward jump, and waits before accepting it.</summary>
    private const long Doubt = 65 * Second;

    private readonly Dictionary<int, long> wrong = []; // start time by fault number
    private readonly HashSet<int> making = []; // A drift is recorded as begun only at 5 s of skew, but affects its node earlier.
    private int others;
    private bool isBelieved;
    private long earlyUntil = -1;
    private long slightlyEarlyUntil = -1;
    private long lateUntil = -1;

    private bool AreMostWrong => 2 * wrong.Count > nodes;

    public void Observe(HistoryEvent seen)
    {
        if (seen.Value is not NemesisValue fault)
        {
            return;
        }

        bool isClock = fault.Fault.StartsWith("clock-", StringComparison.Ordinal);
        if (fault.Edge == FaultEdge.Making)
        {
            if (isClock)
            {
                making.Add(fault.Number);
            }

            return;
        }

        making.Remove(fault.Number);
        bool begins = fault.Edge == FaultEdge.Begin;
        bool wereMostWrong = AreMostWrong;
        if (!isClock)
        {
            others += begins ? 1 : -1;
        }
        else if (begins)
        {
            wrong[fault.Number] = seen.Time;
            isBelieved |= fault.Fault != "clock-jump";
        }
        else if (wrong.Remove(fault.Number, out long since))
        {
            isBelieved |= seen.Time - since > Believed;
            earlyUntil = isBelieved && wereMostWrong ? seen.Time + Grace : earlyUntil;
            slightlyEarlyUntil = seen.Time + Grace;
            lateUntil = Math.Max(lateUntil, seen.Time + (isBelieved ? Doubt : Grace));
        }

        isBelieved = AreMostWrong && (isBelieved || others > 0);
    }

    /// <summary>Returns whether clock faults excuse a message that is early by this much.</summary>
    public bool MayBeEarly(long time, long by) =>
        isBelieved
        || time < earlyUntil
        || (AreMostWrong && wrong.Values.Any(since => time - since > Believed))
        || (by < Uncorrected && (wrong.Count + making.Count > 0 || time < slightlyEarlyUntil));

    /// <summary>Returns whether clock faults excuse a late message.</summary>
    public bool MayBeLate(long time) => wrong.Count > 0 || time < lateUntil;
}
