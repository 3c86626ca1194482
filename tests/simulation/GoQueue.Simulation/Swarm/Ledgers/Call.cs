namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>A request or a transaction. Times are milliseconds of the run. Without a response, it can take effect later.</summary>
internal sealed class Call(double start)
{
    public const double Never = double.PositiveInfinity;

    public double Start => start;

    public double End { get; set; } = Never;

    /// <summary>Whether it certainly has no effect.</summary>
    public bool IsRejected { get; set; }

    /// <summary>For a transaction, the time until which it is certainly open.</summary>
    public double OpenUntil { get; set; }

    public bool IsConfirmed => !IsRejected && End < Never;

    public bool Precedes(Call other) => IsConfirmed && End < other.Start;

    public override string ToString() => $"{start:0.0}..{(IsRejected ? "rejected" : IsConfirmed ? $"{End:0.0}" : "?")}";
}
