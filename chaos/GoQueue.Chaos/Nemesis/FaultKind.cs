using GoQueue.Chaos.Machine;

namespace GoQueue.Chaos.Nemesis;

/// <summary>The resources that a fault reserves, which determine whether two faults can overlap.</summary>
internal enum FaultScope
{
    /// <summary>Nothing; compatible with every fault.</summary>
    Loose,

    /// <summary>Some nodes, exclusively.</summary>
    SomeNodes,

    /// <summary>All nodes.</summary>
    AllNodes,

    /// <summary>The one node whose files may be corrupted.</summary>
    DamagedNode,

    /// <summary>Packet filters between nodes. Compatible with everything except proxy routes, which bypass the filters.</summary>
    Cuts,

    /// <summary>The routes between nodes, which are redirected through a proxy.</summary>
    Roads,

    /// <summary>The bandwidth of links.</summary>
    Bandwidth,

    /// <summary>Clocks.</summary>
    Clocks,

    /// <summary>A client process.</summary>
    Clients,
}

/// <summary>One row of the table of faults.</summary>
/// <param name="Name">As on the command line.</param>
/// <param name="Title">A human-readable description.</param>
/// <param name="Seconds">The minimum and maximum duration.</param>
internal sealed record FaultKind(
    string Name,
    string Title,
    FaultScope Scope,
    (double Least, double Most) Seconds,
    Func<TestBed, Random, Fault> Make
)
{
    public Needs Needs { get; init; }

    /// <summary>Whether the fault stays until the end of its trial, and at least for its minimum duration.</summary>
    public bool IsLasting { get; init; }

    /// <summary>Whether this is an <see cref="IdentityFault"/>. Its checks need undisturbed nodes, links and leaders.</summary>
    public bool IsIdentity { get; init; }

    /// <summary>The minimum cluster size.</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>The number of nodes that the fault reserves, given the cluster size.</summary>
    public Func<int, int> Takes { get; init; } = static _ => 1;

    /// <summary>The hooks that implement the fault on an attached cluster, or null.</summary>
    public (string Begin, string End)? Hooks { get; init; }

    /// <summary>
    /// Whether the fault works on an attached cluster without hooks, because it uses only admin requests or the harness's clients.
    /// </summary>
    public bool WorksAttached { get; init; }

    private bool LeavesClusterAlone => Scope is FaultScope.Clients or FaultScope.Clocks;

    /// <summary>The same fault for an attached cluster; null when it is not possible there.</summary>
    public FaultKind? Attached(IReadOnlyDictionary<string, string> hooks, int nodes)
    {
        if (WorksAttached && Nodes <= nodes)
        {
            return this;
        }

        return Hooks is { } deeds && hooks.TryGetValue(deeds.Begin, out string? begin) && hooks.TryGetValue(deeds.End, out string? end)
            ? this with
            {
                Needs = Needs.Nothing,
                Scope = FaultScope.SomeNodes,
                Make = (bed, random) => new HookFault(bed, random, begin, end),
            }
            : null;
    }

    /// <summary>Returns whether the two faults can run concurrently.</summary>
    public bool GoesWith(FaultKind other) =>
        (Scope, other.Scope) switch
        {
            _ when IsIdentity || other.IsIdentity => LeavesClusterAlone || other.LeavesClusterAlone,
            (FaultScope.Cuts, FaultScope.Roads) or (FaultScope.Roads, FaultScope.Cuts) => false,
            (FaultScope.Loose or FaultScope.Cuts, _) or (_, FaultScope.Loose or FaultScope.Cuts) => true,
            (FaultScope.SomeNodes, FaultScope.SomeNodes or FaultScope.DamagedNode) or (FaultScope.DamagedNode, FaultScope.SomeNodes) =>
                FitsWith(other, Math.Max(Nodes, other.Nodes)),
            (FaultScope.AllNodes, FaultScope.SomeNodes or FaultScope.AllNodes or FaultScope.DamagedNode) => false,
            (FaultScope.SomeNodes or FaultScope.DamagedNode, FaultScope.AllNodes) => false,
            _ => Scope != other.Scope,
        };

    private bool FitsWith(FaultKind other, int nodes) => Takes(nodes) + other.Takes(nodes) <= nodes;
}
