using GoQueue.History.Format;

namespace GoQueue.History.Checking;

/// <summary>The checker's options: the run's guarantees and the minimum activity required.</summary>
public sealed record CheckOptions
{
    /// <summary>The run's configuration, as stored in the file header.</summary>
    public required RunConfiguration Configuration { get; init; }

    /// <summary>Findings kept with their evidence, of each kind. 1 to 1000.</summary>
    public int MaxEvidence { get; init; } = 8;

    /// <summary>The minimum number of successes for each kind of operation that was invoked. With fewer, the verdict is unknown.</summary>
    public int MinimumOk { get; init; } = 10;

    /// <summary>Without a completed final phase the verdict is unknown. Off only for parts of a history.</summary>
    public bool NeedsFinalPhase { get; init; } = true;

    /// <summary>The step limit of one register's linearizability search. Exceeding it makes the result unknown.</summary>
    public int MaxSearchSteps { get; init; } = 2_000_000;
}
