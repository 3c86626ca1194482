using GoQueue.History.Events;

namespace GoQueue.History.Checking.Facts;

/// <summary>Tracks fault-free periods, during which timing bounds apply.</summary>
internal sealed class FaultClock
{
    private readonly HashSet<int> active = [];
    private readonly HashSet<int> withoutEffect = [];
    private readonly List<string> doubts = [];
    private readonly HashSet<string> effective = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string?> skipped = new(StringComparer.Ordinal);

    private long? wellSince = 0; // null from the first fault until the cluster says that it has recovered

    /// <summary>Nanoseconds; the end of the last fault, 0 before the first.</summary>
    public long QuietSince { get; private set; }

    public bool IsQuiet => active.Count == 0;

    /// <summary>The number of faults started so far. Equal counts mean that no fault started in between.</summary>
    public int Begun { get; private set; }

    public void Observe(HistoryEvent seen)
    {
        if (seen.Operation == Operation.Nemesis)
        {
            NemesisValue fault = seen.As<NemesisValue>();
            if (fault.Edge == FaultEdge.Making)
            {
                active.Add(fault.Number);
                wellSince = null;
                return;
            }

            if (fault.Edge == FaultEdge.Begin)
            {
                active.Add(fault.Number);
                Begun++;
                wellSince = null;
            }
            else
            {
                active.Remove(fault.Number);
                QuietSince = seen.Time;
            }

            if (fault.IsSkipped)
            {
                skipped.TryAdd(fault.Fault, fault.Proof);
            }
            else if (fault.TookEffect)
            {
                if (fault.Edge == FaultEdge.Begin)
                {
                    effective.Add(fault.Fault);
                }
            }
            else if (withoutEffect.Add(fault.Number))
            {
                doubts.Add($"fault {fault.Number} ({fault}) was not seen to take effect{(fault.Proof is null ? "" : $": {fault.Proof}")}");
            }
        }
        else if (seen.Operation == Operation.Phase && seen.As<PhaseValue>().Phase == RunPhase.Healed)
        {
            active.Clear();
            QuietSince = seen.Time;
        }
        else if (seen.Type == EventType.Ok && seen.Operation == Operation.Phase && seen.As<PhaseValue>().Phase == RunPhase.Recovered)
        {
            wellSince = seen.Time;
        }
    }

    /// <summary>Describes faults whose injection or removal could not be verified, and faults that never had a target.</summary>
    /// <param name="areDrawn">Whether faults were chosen at random, in which case only some must take effect.</param>
    public IEnumerable<string> Doubts(bool areDrawn)
    {
        foreach (string doubt in doubts)
        {
            yield return doubt;
        }

        foreach (
            (string fault, string? reason) in skipped.Where(fault => !effective.Contains(fault.Key) && !(areDrawn && effective.Count > 0))
        )
        {
            yield return $"{fault} never took effect: it had no eligible target{(reason is null ? "" : $" ({reason})")}";
        }
    }

    /// <summary>No fault was active for at least so long before <paramref name="time"/>.</summary>
    public bool WasQuietFor(long nanos, long time) => IsQuiet && time - QuietSince >= nanos;

    /// <summary>
    /// Returns whether the cluster had been both fault-free and recovered for this long. Recovery time depends on the machine.
    /// </summary>
    public bool WasWellFor(long nanos, long time) => time - wellSince >= nanos;
}
