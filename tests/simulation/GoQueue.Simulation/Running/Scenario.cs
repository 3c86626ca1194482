using GoQueue.Simulation.Swarm;
using GoQueue.Simulation.Swarm.Ledgers;

namespace GoQueue.Simulation.Running;

/// <summary>What one run did, when it broke no rule.</summary>
/// <param name="Digest">Equal for equal seeds, whatever the process or the machine.</param>
/// <param name="Summary">What was covered, in a few words.</param>
internal sealed record RunReport(string Scenario, ulong Seed, ulong Digest, long Steps, TimeSpan SimulatedTime, string Summary)
{
    /// <summary>Messages that consumer groups acknowledged before the faults ended; null where there are none.</summary>
    public int? SettledUnderFaults { get; init; }

    /// <summary>How often a transactional batch or a metadata command lingered; null in scenarios without busy CPUs.</summary>
    public int? Lingered { get; init; }

    /// <summary>Null outside the swarm.</summary>
    public SwarmCoverage? Coverage { get; init; }
}

/// <summary>How much one run does.</summary>
internal sealed record RunOptions
{
    /// <summary>Events of the phase with faults. Healing and the liveness phase come on top.</summary>
    public long Steps { get; init; } = 10_000;

    /// <summary>Whether the trace holds everything that processes log.</summary>
    public bool IsWatched { get; init; }

    /// <summary>A deliberate bug, for the tests of the simulator; empty for none.</summary>
    public string Bug { get; init; } = "";

    /// <summary>Whether the brokers always use the shared journal. Otherwise, each start chooses a mode.</summary>
    public bool UsesJournal { get; init; }

    /// <summary>Whether topics are tiered, without local retention and with a faulty object store.</summary>
    public bool UsesTiering { get; init; }

    /// <summary>The features of a swarm run. Null takes those of the seed.</summary>
    public SortedSet<Feature>? Features { get; init; }

    /// <summary>Where to keep what the clients saw; null: nowhere.</summary>
    public string? HistoryFile { get; init; }

    /// <summary>Nothing is looked at from inside, only what clients saw, as with a real cluster.</summary>
    public bool IsJudgedByHistoryAlone { get; init; }
}

/// <summary>A world that can be built from a seed and run.</summary>
/// <param name="Name">Lower case, part of the seed's name on the command line.</param>
/// <param name="Run">
/// Throws <see cref="World.SimulationFailure"/> when a rule is broken; reports what it had done so far through the second argument.
/// </param>
internal sealed record Scenario(string Name, string Description, Func<ulong, RunOptions, Action<World.SimulationLoop>, RunReport> Run);
