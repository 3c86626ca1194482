using System.Collections.Concurrent;
using GoQueue.Chaos.Clients;
using GoQueue.Chaos.Disks;
using GoQueue.Chaos.Machine;
using GoQueue.Chaos.Networks;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>A node and its optional disk, cgroup and clock file.</summary>
internal sealed record TestNodeResources(Node Node, LoopDisk? Disk, ControlGroup? Group, string? ClockFile);

/// <summary>The cluster under test and its system resources.</summary>
internal sealed class TestBed(
    Cluster cluster,
    PrivateNetwork? network,
    Cuts? cuts,
    IReadOnlyList<TestNodeResources> grounds,
    string damagedNode,
    string topic
)
{
    private readonly ConcurrentQueue<string> notes = new();
    private readonly ConcurrentQueue<string> violations = new();
    private readonly ConcurrentDictionary<string, byte> damagedFiles = new(StringComparer.Ordinal);
    private readonly HashSet<string> taken = [];
    private readonly Lock gate = new();
    private int fullStops;

    public Cluster Cluster => cluster;

    public PrivateNetwork Network => network ?? throw new HarnessException("this run has no private network");

    public Cuts Cuts => cuts ?? throw new HarnessException("this run has no private network");

    /// <summary>Nodes that belong to the cluster from its start on, in the order of their names.</summary>
    public IReadOnlyList<TestNodeResources> Nodes => grounds;

    /// <summary>The topic under load.</summary>
    public string Topic => topic;

    /// <summary>The only node whose files this run may corrupt, so that no partition is corrupted on a majority.</summary>
    public string DamagedNode => damagedNode;

    /// <summary>Starts an additional node.</summary>
    public required Func<CancellationToken, Task<Node>> AddNodeAsync { get; init; }

    /// <summary>The clients that have a process of their own.</summary>
    public IReadOnlyList<ClientHost> Clients { get; set; } = [];

    /// <summary>Restarts a node that a fault found already crashed. Set by the nemesis runner.</summary>
    public Action<Node> FoundDown { get; set; } = static node => node.Launch();

    /// <summary>Whether multi-node faults avoid the corruptible node if possible, leaving it for a concurrent corruption fault.</summary>
    public bool SparesDamagedNode { get; set; }

    /// <summary>The directory of the object store, if the nodes have one.</summary>
    public string? Store { get; init; }

    /// <summary>Whether the current window targets the corruptible node, so that single-node faults avoid it too.</summary>
    public bool IsDamageDue { get; set; }

    /// <summary>The notes for the run's report.</summary>
    public IReadOnlyList<string> Notes => [.. notes];

    /// <summary>The documented reactions to faults that the cluster did not show.</summary>
    public IReadOnlyList<string> Violations => [.. violations];

    /// <summary>The directory of the <c>goqueue</c> CLI.</summary>
    public string Bin { get; init; } = AppContext.BaseDirectory;

    public TestNodeResources this[string node] => grounds.First(resources => resources.Node.Id == node);

    /// <summary>Records that a node's files were deliberately corrupted.</summary>
    public void Damaged(string node) => damagedFiles.TryAdd(node, 0);

    /// <summary>Returns whether a node's files were deliberately corrupted.</summary>
    public bool WasDamaged(string node) => damagedFiles.ContainsKey(node);

    /// <summary>Counts a stop of all nodes with a bad disk, and returns the number of earlier ones.</summary>
    public int CountFullStop() => Interlocked.Increment(ref fullStops) - 1;

    /// <summary>Adds a note to the run's report.</summary>
    public void Note(string what) => notes.Enqueue(what);

    /// <summary>Makes the trial invalid, because the cluster did not react to a fault as documented.</summary>
    public void ReportViolation(string what) => violations.Enqueue(what);

    /// <summary>Reserves free nodes, chosen by <paramref name="random"/>, until <see cref="Release"/>.</summary>
    /// <exception cref="NoFaultTargetException">Too few nodes are free.</exception>
    public IReadOnlyList<TestNodeResources> Take(Random random, int count)
    {
        lock (gate)
        {
            TestNodeResources[] free = [.. grounds.Where(resources => !taken.Contains(resources.Node.Id))];
            // Shuffle all nodes, not only the free ones, so that a seed yields the same order regardless of other faults.
            string[] order = [.. grounds.Select(testNodeResources => testNodeResources.Node.Id)];
            random.Shuffle(order);
            if (free.Length < count)
            {
                throw new NoFaultTargetException($"{count} nodes are required, but only {free.Length} are unaffected by other faults");
            }

            TestNodeResources[] chosen =
            [
                .. order
                    .Where(id => !taken.Contains(id))
                    .OrderBy(id => SparesDamagedNode && (count > 1 || IsDamageDue) && id == damagedNode)
                    .Take(count)
                    .Select(id => this[id]),
            ];
            taken.UnionWith(chosen.Select(ground => ground.Node.Id));
            return chosen;
        }
    }

    /// <summary>Reserves a specific node.</summary>
    /// <exception cref="NoFaultTargetException">Another fault has reserved the node.</exception>
    public TestNodeResources Take(string node)
    {
        lock (gate)
        {
            return taken.Add(node) ? this[node] : throw new NoFaultTargetException($"another fault is active on {node}");
        }
    }

    public void Release(IEnumerable<TestNodeResources> nodes)
    {
        lock (gate)
        {
            taken.ExceptWith(nodes.Select(resources => resources.Node.Id));
        }
    }

    /// <summary>Returns whether a fault has reserved the node, which may therefore be down.</summary>
    public bool IsTaken(string node)
    {
        lock (gate)
        {
            return taken.Contains(node);
        }
    }
}
