using GoQueue.Chaos.Nemesis;

namespace GoQueue.Chaos.Schedules;

/// <summary>How a trial combines its faults in each window.</summary>
internal enum Mixing
{
    /// <summary>All of the list in each window: a single fault, or a pair.</summary>
    Together,

    /// <summary>One or two randomly chosen faults in each window.</summary>
    Drawn,

    /// <summary>The faults of other trials, once each, one after the other; the cluster recovers in between.</summary>
    InTurn,
}

/// <summary>The plan of one trial, which runs on one cluster and yields one verdict.</summary>
/// <param name="Name">Name of its folder: <c>kill-one</c>, <c>pair-cut-one+power-all</c>, <c>mix-1</c>.</param>
internal sealed record Trial(string Name, IReadOnlyList<FaultKind> Kinds, Mixing Mixing, TimeSpan Length, int Seed)
{
    /// <summary>With <see cref="Mixing.InTurn"/>: the trials whose first window happens here.</summary>
    public IReadOnlyList<Trial> Turns { get; init; } = [];

    /// <summary>As on the command line: <c>kill-one, cut-one+power-all</c>.</summary>
    public string Faults =>
        Mixing == Mixing.InTurn
            ? string.Join(", ", Turns.Select(turn => turn.Faults))
            : string.Join(Mixing == Mixing.Together ? "+" : ", ", Kinds.Select(kind => kind.Name));

    /// <summary>The cluster size that the faults need.</summary>
    public int Nodes => Kinds.Select(kind => kind.Nodes).DefaultIfEmpty(3).Max();
}
