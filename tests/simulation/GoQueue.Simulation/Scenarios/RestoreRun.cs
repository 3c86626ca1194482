using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.History.Checking;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Replication;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Clients.Groups;
using GoQueue.Simulation.Clients.Transactions;
using GoQueue.Simulation.Faults;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Network;
using GoQueue.Simulation.Running;
using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Scenarios;

/// <summary>
/// Runs producers and transactions on a cluster with continuous backups, destroys the cluster, and restores it into a new one. Both
/// clusters and the object store suffer faults. The history checker then compares the restored partitions with the clients' writes.
/// </summary>
internal sealed class RestoreRun
{
    public static readonly Scenario Scenario = new(
        "restore",
        "three whole brokers are lost and restored from their continuous backup",
        (seed, options, built) =>
        {
            SimulationLoop loop = new(seed);
            built(loop);
            loop.LogLevel = options.IsWatched ? Microsoft.Extensions.Logging.LogLevel.Debug : loop.LogLevel;
            string summary = new RestoreRun(loop, options).Run();
            return new RunReport("restore", seed, loop.Trace.Digest, loop.Steps, new TimeSpan(loop.Now), summary);
        }
    );

    private const int Nodes = 3;

    private static readonly TimeSpan StoreLatency = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly SimulationLoop loop;
    private readonly RunOptions options;
    private readonly Cluster original;
    private readonly Cluster restored;
    private readonly StoreFaults storeFaults;

    private RestoreRun(SimulationLoop loop, RunOptions options)
    {
        this.loop = loop;
        this.options = options;
        original = CreateCluster("n");
        restored = CreateCluster("r");
        storeFaults = new StoreFaults(restored.World, 20);
    }

    private string Run()
    {
        // Latency and low concurrency let transactions commit between the copies of two partitions.
        FaultyObjectStore store = storeFaults.Store;
        loop.AfterStep = _ => store.MaxDelay = store.MaxDelay > StoreLatency ? store.MaxDelay : StoreLatency;
        storeFaults.Start();
        RunOriginal();
        RestoreClient restore = new(restored.World, 21, original.World, store);
        Boot(restored);
        restore.Start();
        loop.Run(long.MaxValue, loop.Steps + (options.Steps / 4), () => restore.IsDone);
        restored.Nemesis.Heal();
        restored.World.IsStopping = true;
        Liveness.Until(loop, Bound, () => restore.IsDone, restore.ToString);

        Verdict verdict = original.World.History.CheckRestored(restore.BackupTicks);
        Anomaly? worst = verdict.Errors.FirstOrDefault();
        SimulationFailure.Unless(
            worst is null,
            $"{worst?.Definition.Id}",
            $"the history of the clients shows it: {verdict}; {worst?.Evidence[0]}"
        );
        SimulationFailure.Unless(verdict.Valid == Validity.True, "harness", $"the history is inconclusive: {verdict}");
        return $"backup {restore.Report.Backup} with {restore.Messages} messages in {restore.Report.Partitions} partitions, "
            + $"{restored.Hosts.Sum(static host => host.Boots)} boots of the new cluster";
    }

    private void RunOriginal()
    {
        ClientWorld world = original.World;
        TransactionClient[] transactions =
        [
            new KeptTransactionClient(world, 2),
            .. Enumerable.Range(3, 4).Select(number => new TransactionClient(world, number)),
        ];
        List<SimulatedClient> clients =
        [
            new AdminClient(world, 0, 3, Nodes),
            new ProducerClient(world, 1, true, Acks.All, false),
            .. transactions,
        ];
        Boot(original);
        clients.ForEach(static client => client.Start());
        loop.Run(long.MaxValue, options.Steps);

        // Some runs keep a backup that was taken under faults. The others wait for one that has more transactions.
        string? before = NewestCut();
        original.Nemesis.Heal();
        if (before is null || loop.Seed % 3 > 0)
        {
            Liveness.Until(loop, Bound, () => loop.Steps % 64 == 0 && NewestCut() != before, static () => "a backup completes");
        }

        clients.ForEach(static client => client.Process.Kill());
        foreach (SimulatedHost host in original.Hosts)
        {
            host.Retire();
            host.Crash(CrashMode.DropUnflushed);
        }
    }

    private string? NewestCut() =>
        Array.FindLast(storeFaults.Store.Keys(), static key => key.StartsWith(CutName.Root, StringComparison.Ordinal));

    private void Boot(Cluster cluster)
    {
        loop.Died = cluster.Nemesis.Died;
        cluster.Hosts.ForEach(static host => host.Boot());
        cluster.Nemesis.Begin();
    }

    private Cluster CreateCluster(string prefix)
    {
        SimulatedNetwork network = new(loop, new NetworkOptions(), Nodes);
        List<SimulatedHost> hosts = [];
        for (int i = 0; i < Nodes; i++)
        {
            hosts.Add(
                new SimulatedHost(loop, network, i, new NodeId($"{prefix}{i}"), launch => new ClusterBroker(
                    launch with
                    {
                        Random = new SeededStream(loop.Seed, launch.Process.Name),
                    },
                    ShapeOf(hosts)
                ))
                {
                    Neighbours = hosts,
                }
            );
        }

        // The checker compares the backup's wall-clock time with the history, so clocks do not jump.
        SeededStream random = new(loop.Seed, $"cluster {prefix}");
        FaultMix mix = FaultMix.Draw(random) with { ClockJump = false, OrderlyStop = random.Coin() };
        ClientWorld world = new(loop, hosts)
        {
            CommittedEnd = static _ => new Offset(long.MaxValue),
            CommittedOf = new Invariants.ReplicaChecker(loop, hosts).CommittedOf,
            StartOf = static _ => Offset.Zero,
            NewestImage = () =>
                hosts
                    .Select(static host => (host.Program as ClusterBroker)?.Image ?? MetadataImage.Empty)
                    .MaxBy(static image => image.Version)!,
            HasTiering = random.Below(4) > 0,
            GroupLoad = GroupLoad.None,
            IsJudging = false,
        };
        return new Cluster(hosts, world, new Nemesis(loop, network, hosts, mix) { HasRests = true });
    }

    private ClusterShape ShapeOf(List<SimulatedHost> hosts) =>
        new()
        {
            Genesis = new Genesis(
                "simulated",
                [.. hosts.Select(static host => new QuorumMember(host.Node, host.Incarnation, "sim", host.Index + 1))],
                []
            ),
            Replication = new ReplicationOptions
            {
                Replica = new ReplicaOptions
                {
                    Bugs = Enum.TryParse(options.Bug, ignoreCase: true, out DeliberateBugs bug) ? bug : DeliberateBugs.None,
                    MaxLag = TimeSpan.FromSeconds(1),
                },
            },
            Journal = SimulatedJournal.DrawSizes(loop.Seed, options.Bug),
            MaxSegmentBytes = 2048,
            MaintenanceInterval = TimeSpan.FromMilliseconds(300),
            ProducerIdle = TimeSpan.FromDays(1),
            IsMachineBusy = static () => false,
            ObjectStore = storeFaults.Store,
            Tiering = new TieringOptions { DeleteDelay = TimeSpan.FromMilliseconds(500) },
            Backup = new BackupOptions
            {
                Interval = TimeSpan.FromMilliseconds(200),
                IncludesAllTopics = true,
                Retention = BackupRetention.Parse("200ms:500ms")!,
                SkipsUnavailable = false, // the checker expects every partition at the backup's time
                MaxConcurrency = 1 + (int)(loop.Seed % 2),
            },
        };

    private sealed record Cluster(List<SimulatedHost> Hosts, ClientWorld World, Nemesis Nemesis);
}
