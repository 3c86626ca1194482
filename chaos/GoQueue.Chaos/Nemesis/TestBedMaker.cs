using System.Globalization;
using GoQueue.Chaos.Disks;
using GoQueue.Chaos.Machine;
using GoQueue.Chaos.Networks;
using GoQueue.Chaos.Runs;
using GoQueue.Chaos.Workloads;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Creates a cluster and the resources that a trial's faults need (networks, disks, cgroups, clocks). Disposal always removes them, in
/// reverse order.
/// </summary>
/// <param name="settings">For all nodes, KEY=VALUE each.</param>
/// <param name="protocol">Selects the optional listener to enable.</param>
internal sealed class TestBedMaker(
    string bin,
    string folder,
    RunName name,
    Needs needs,
    IReadOnlyList<string> settings,
    ClientInterface protocol
) : ITestBedMaker
{
    private const int DiskMebibytes = 384;
    private const int KafkaPort = 9092;
    private const int SqsPort = 9324;
    private static readonly NodePorts InsidePorts = new(8080, 9000, 9090, 7000);

    /// <summary>
    /// Reduces tiered JIT recompilation, which took half the CPU time of short-lived nodes. The runtime parses the call count as
    /// hexadecimal.
    /// </summary>
    private static readonly Dictionary<string, string> ShortLived = new()
    {
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_TC_CallCountThreshold"] = "2000",
    };

    private readonly List<LoopDisk> disks = [];
    private readonly List<ControlGroup> groups = [];
    private PrivateNetwork? network;
    private Cuts? cuts;
    private Cluster? cluster;
    private string? clockLibrary;

    public bool HasStore { get; init; }

    /// <inheritdoc cref="TestBed.Bin"/>
    public required string CliBin { get; init; }

    private string? Store => HasStore ? Path.Combine(Scratch, "store") : null;

    /// <summary>The temporary directory for data, disks and clock files. Its name identifies the owning run for later cleanup.</summary>
    private string Scratch => Path.Combine(folder, name.ToString());

    public async Task<TestBed> MakeAsync(int count, string damagedNode, string topic, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(Scratch);
        if (needs.HasFlag(Needs.Network))
        {
            network = await PrivateNetwork.CreateAsync(name);
            cuts = new Cuts(network);
        }

        clockLibrary = needs.HasFlag(Needs.Clock) ? await WallClock.CompileAsync(Scratch) : null;

        // The cluster id carries the name of the run: so do the command lines of its servers.
        cluster = Cluster.Empty(bin, Scratch, name.ToString(), reusesConnections: false);
        List<TestNodeResources> grounds = [];
        for (int number = 1; number <= count; number++)
        {
            TestNodeResources resources = await MakeGroundAsync($"n{number.ToString(CultureInfo.InvariantCulture)}");
            grounds.Add(resources);
            cluster.Add(resources.Node);
        }

        await cluster.FormAsync([], cancellationToken);
        int next = count + 1;
        return new TestBed(cluster, network, cuts, grounds, damagedNode, topic)
        {
            Store = Store,
            Bin = CliBin,
            AddNodeAsync = async stop =>
            {
                TestNodeResources testNodeResources = await MakeGroundAsync($"n{next++.ToString(CultureInfo.InvariantCulture)}");
                Node node = testNodeResources.Node;
                cluster.Add(node);
                node.Arguments =
                [
                    "--peers",
                    cluster.Peers([.. grounds.Select(other => other.Node), node]),
                    "--cluster-id",
                    cluster.Id,
                    .. node.Arguments,
                ];
                await node.StartAsync(stop);
                return node;
            },
        };
    }

    public async ValueTask DisposeAsync()
    {
        if (cluster is not null)
        {
            await cluster.DisposeAsync(); // stop the processes before removing their resources
        }

        foreach (LoopDisk disk in disks)
        {
            await disk.DisposeAsync();
        }

        foreach (ControlGroup group in groups)
        {
            await group.RemoveAsync();
        }

        cuts?.Dispose();
        if (network is not null)
        {
            await network.DisposeAsync();
        }

        TryDelete(Scratch);
    }

    private static void TryDelete(string scratch)
    {
        try
        {
            if (Directory.Exists(scratch))
            {
                Directory.Delete(scratch, recursive: true);
            }
        }
        catch (IOException)
        {
            // Something is still mounted; the next run cleans it up.
        }
    }

    private async Task<TestNodeResources> MakeGroundAsync(string id)
    {
        List<string> through = [];
        NodePorts ports = NodePortsOf(await AddressAsync(id));
        if (network is not null)
        {
            await cuts!.PrepareAsync(id, ports.Peer);
            through.AddRange(network.Into(id));
        }

        ControlGroup? group = null;
        if (needs.HasFlag(Needs.Groups))
        {
            group = ControlGroup.Create(name.Group(id));
            groups.Add(group);
            through.AddRange(group.Into());
        }

        LoopDisk? disk = null;
        if (needs.HasFlag(Needs.Disk))
        {
            disk = await LoopDisk.CreateAsync(Path.Combine(Scratch, $"{id}.img"), Path.Combine(Scratch, id), DiskMebibytes);
            disks.Add(disk);
        }

        string? clock = null;
        if (clockLibrary is not null)
        {
            clock = Path.Combine(Scratch, $"{id}.clock");
            ClockFault.Prepare(clock);
        }

        string data = Path.Combine(disk?.Folder ?? Path.Combine(Scratch, id), "data");
        Node node = new(id, ports, bin, data, Path.Combine(folder, $"{id}.log"))
        {
            Through = through,
            Arguments =
            [
                "--rack",
                id,
                .. Scrubs.Arguments,
                .. Store is null ? [] : TieredRun.NodeArguments(Store),
                .. settings.SelectMany(static setting => new[] { "--set", setting }),
            ],
            Variables = clock is null
                ? ShortLived
                : new Dictionary<string, string>([.. ShortLived, .. WallClock.Variables(clockLibrary!, clock)]),
        };
        return new TestNodeResources(node, disk, group, clock);
    }

    private async Task<string?> AddressAsync(string id) => network is null ? null : await network.AddAsync(id);

    private NodePorts NodePortsOf(string? address) =>
        address is null
            ? NodePorts.Take() with
            {
                Kafka = protocol == ClientInterface.Kafka ? LoopbackPorts.Take() : 0,
                Sqs = protocol == ClientInterface.Sqs ? LoopbackPorts.Take() : 0,
            }
            : InsidePorts with
            {
                Host = address,
                Kafka = protocol == ClientInterface.Kafka ? KafkaPort : 0,
                Sqs = protocol == ClientInterface.Sqs ? SqsPort : 0,
            };
}
