using GoQueue.History.Events;

namespace GoQueue.History.Checking.Facts;

/// <summary>
/// Whether brokers may go by a wrong time, so that delayed messages come at another one (docs/rules.md DL6). One clock is corrected by the others when it is 5 s off. Of most clocks, a jump ahead is no
/// excuse: brokers wait for a minute before they believe it. Clocks that run fast are one, and so is a jump for a broker that starts meanwhile.
/// </summary>
internal sealed class WrongClocks(int nodes)
{
    private const long Second = 1_000_000_000;

    /// <summary>So far off a clock counts, and a moment for the answer of the others.</summary>
    private const long Uncorrected = 6 * Second;

    /// <summary>A little less than brokers wait.</summary>
    private const long Believed = 55 * Second;

    /// <summary>Until a clock that is right again counts, and what was due by the wrong one has been seen.</summary>
    private const long Grace = 5 * Second;

    /// <summary>A broker that knew only the wrong clock takes the right one, when that is ahead of it, for a jump.</summary>
    private const long Doubt = 65 * Second;

    private readonly Dictionary<int, long> wrong = []; // since when
    private readonly HashSet<int> making = []; // a drift is said to have begun only when it is 5 s off: before that its node goes by it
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

    /// <summary>A message may come so much too early.</summary>
    public bool MayBeEarly(long time, long by) =>
        isBelieved || time < earlyUntil || (AreMostWrong && wrong.Values.Any(since => time - since > Believed)) || (by < Uncorrected && (wrong.Count + making.Count > 0 || time < slightlyEarlyUntil));

    /// <summary>A message may come late.</summary>
    public bool MayBeLate(long time) => wrong.Count > 0 || time < lateUntil;
}
