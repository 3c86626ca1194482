using GoQueue.Simulation.Running;
using GoQueue.Simulation.Swarm;

namespace GoQueue.Simulation.Scenarios;

/// <summary>Every world that can be run.</summary>
internal static class AllScenarios
{
    public static IReadOnlyList<Scenario> List { get; } =
    [
        RaftScenario.Scenario,
        BrokerScenarios.Lone,
        BrokerScenarios.Cluster,
        BrokerScenarios.Disks,
        BrokerScenarios.Damage,
        BrokerScenarios.Large,
        BrokerScenarios.Liveness,
        BrokerScenarios.Slips,
        BrokerScenarios.Groups,
        BrokerScenarios.Members,
        BrokerScenarios.Delays,
        BrokerScenarios.Transactions,
        BrokerScenarios.Lingering,
        BrokerScenarios.Limits,
        BrokerScenarios.Deposed,
        BrokerScenarios.Jobs,
        BrokerScenarios.Streams,
        BrokerScenarios.Journal,
        BrokerScenarios.Tiering,
        RestoreRun.Scenario,
        RestoreRun.Standby,
        SwarmRun.Scenario,
    ];

    /// <summary>The scenario of this name, or none.</summary>
    public static IReadOnlyList<Scenario> Named(string name) => [.. List.Where(scenario => scenario.Name == name)];
}
