using GoQueue.Chaos.Nemesis;

namespace GoQueue.Chaos.Schedules;

/// <summary>One fault of a window.</summary>
/// <param name="From">The start time, relative to the trial.</param>
/// <param name="Seed">The seed for the fault's random choices.</param>
internal sealed record PlannedFault(FaultKind Kind, TimeSpan From, TimeSpan Length, int Seed)
{
    public TimeSpan Until => From + Length;
}

/// <summary>A set of overlapping faults and the quiet period after them.</summary>
internal sealed record Window(IReadOnlyList<PlannedFault> Faults)
{
    /// <summary>
    /// Whether the next window waits until writes succeed again. If nodes start slowly, never waiting would hit only starting nodes, and
    /// always waiting would never hit one.
    /// </summary>
    public bool IsFollowedByWork { get; init; } = true;

    /// <summary>Whether the next window waits for full recovery: all nodes serve, all replicas are in sync, all members vote.</summary>
    public bool IsFollowedByRecovery { get; init; }
}

/// <summary>Builds the deterministic fault schedule of a trial.</summary>
internal static class Schedule
{
    private static readonly (double Least, double Most) CalmSeconds = (4, 9);
    private const double FirstCalmSeconds = 5;
    private const int OneOfSoManyWindowsHasOneFault = 2;
    private const int OneOfSoManyIsNotWaitedFor = 4;

    public static IReadOnlyList<Window> Of(Trial trial)
    {
        List<Window> windows = [];
        if (trial.Kinds.Count == 0)
        {
            return windows;
        }

        if (trial.Mixing == Mixing.InTurn)
        {
            double after = FirstCalmSeconds;
            foreach (Trial turn in trial.Turns)
            {
                windows.Add(Draw(turn, new Random(turn.Seed), after) with { IsFollowedByRecovery = true });
                after = windows[^1].Faults.Max(fault => fault.Until.TotalSeconds);
            }

            return windows;
        }

        Random random = new(trial.Seed);
        Random waiting = new(~trial.Seed); // a separate generator, so the other draws are unaffected
        double at = FirstCalmSeconds;
        while (true)
        {
            Window window = Draw(trial, random, at) with { IsFollowedByWork = waiting.Next(OneOfSoManyIsNotWaitedFor) > 0 };
            double end = window.Faults.Max(fault => fault.Until.TotalSeconds);
            double next = end + Between(random, CalmSeconds);
            if (next > trial.Length.TotalSeconds && windows.Count > 0)
            {
                return windows;
            }

            windows.Add(window);
            at = next;
        }
    }

    private static Window Draw(Trial trial, Random random, double at)
    {
        IReadOnlyList<FaultKind> kinds = trial.Mixing == Mixing.Together ? trial.Kinds : DrawKinds(trial.Kinds, random);
        List<PlannedFault> faults = [];
        double until = at;
        foreach (FaultKind kind in kinds)
        {
            // The second begins while the first lasts.
            double from = faults.Count == 0 ? at : at + (random.NextDouble() * 0.8 * (until - at));
            double length = Between(random, kind.Seconds);
            if (kind.IsLasting)
            {
                length = Math.Max(length, trial.Length.TotalSeconds - FirstCalmSeconds);
            }

            faults.Add(new PlannedFault(kind, TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(length), random.Next()));
            until = Math.Max(until, from + length);
        }

        return new Window(faults);
    }

    private static List<FaultKind> DrawKinds(IReadOnlyList<FaultKind> kinds, Random random)
    {
        FaultKind first = kinds[random.Next(kinds.Count)];
        FaultKind[] others = [.. kinds.Where(kind => kind != first && kind.GoesWith(first))];
        return random.Next(OneOfSoManyWindowsHasOneFault) == 0 || others.Length == 0
            ? [first]
            : [first, others[random.Next(others.Length)]];
    }

    private static double Between(Random random, (double Least, double Most) bounds) =>
        bounds.Least + (random.NextDouble() * (bounds.Most - bounds.Least));
}
