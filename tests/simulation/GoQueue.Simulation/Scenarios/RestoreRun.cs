using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Consensus;
using GoQueue.History.Checking;
using GoQueue.Replication;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Clients.Transactions;
using GoQueue.Simulation.Faults;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Running;
using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Scenarios;

/// <summary>
/// Runs producers and transactions on a cluster with continuous backups, destroys the cluster, and restores it into a new one. Both
/// clusters and the object store suffer faults. The history checker then compares the restored partitions with the clients' writes.
/// With a standby, the new cluster follows the first one and is promoted, and a third cluster restores the same backup for a comparison.
/// </summary>
internal sealed class RestoreRun
{
    public static readonly Scenario Scenario = Create("restore", "three whole brokers are lost and restored from their continuous backup");

    public static readonly Scenario Standby = Create("standby", "a standby is promoted, and equals a cold restore of the same backup");

    private static readonly TimeSpan StoreLatency = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly SimulationLoop loop;
    private readonly RunOptions options;
    private readonly SimulatedCluster original;
    private readonly SimulatedCluster restored;
    private readonly StoreFaults storeFaults;

    private RestoreRun(SimulationLoop loop, RunOptions options)
    {
        this.loop = loop;
        this.options = options;
        original = CreateCluster("n");
        restored = CreateCluster("r");
        storeFaults = new StoreFaults(restored.World, 20);
    }

    private static Scenario Create(string name, string description) => new(name, description, (seed, options, built) =>
        {
            SimulationLoop loop = new(seed);
            built(loop);
            loop.LogLevel = options.IsWatched ? Microsoft.Extensions.Logging.LogLevel.Debug : loop.LogLevel;
            RestoreRun run = new(loop, options);
            string summary = name == "standby" ? run.RunStandby() : run.Run();
            return new RunReport(name, seed, loop.Trace.Digest, loop.Steps, new TimeSpan(loop.Now), summary);
        });

    private string Run()
    {
        // Latency and low concurrency let transactions commit between the copies of two partitions.
        FaultyObjectStore store = storeFaults.Store;
        loop.AfterStep = _ => store.MaxDelay = store.MaxDelay > StoreLatency ? store.MaxDelay : StoreLatency;
        storeFaults.Start();
        Destroy(RunOriginal());
        RestoreClient restore = new(restored.World, 21, new(BackupJobKind.Restore, store.Url) { TakesOver = true }, store)
        {
            Original = original.World,
        };
        Boot(restored);
        return Check(restore, isLossless: false);
    }

    /// <summary>Odd seeds freeze the primary. Even seeds lose it together with its store.</summary>
    private string RunStandby()
    {
        StoreFaults standbyFaults = new(restored.World, 22);
        (FaultyObjectStore east, PrefixedStore west) = (storeFaults.Store, new(standbyFaults.Store, "west"));
        bool isPlanned = loop.Seed % 2 == 1;
        restored.Adapt = shape =>
            shape with
            {
                ObjectStore = west,
                Backup = new BackupOptions { Interval = TimeSpan.Zero, Locations = [east] },
            };
        original.Adapt = static shape => shape with { Backup = shape.Backup! with { Retention = BackupRetention.Parse("200ms:3s")! } };
        storeFaults.Start();
        standbyFaults.Start();
        Boot(restored);
        new RestoreClient(restored.World, 23, new(BackupJobKind.Follow, east.Url), east).Start();
        List<SimulatedClient> clients = RunOriginal();
        Liveness.Until(
            loop,
            Bound,
            () =>
                loop.Steps % 64 == 0 && standbyFaults.Store.Keys().Any(static key => key.Contains(CutName.Root, StringComparison.Ordinal)),
            static () => "the standby copies a backup"
        );
        if (isPlanned)
        {
            RunToEnd(new RestoreClient(original.World, 24, new(BackupJobKind.Freeze, string.Empty), east));
            loop.Run(long.MaxValue, loop.Steps + (options.Steps / 10)); // the clients keep trying
        }
        else
        {
            loop.AfterStep = _ => east.IsDown = true;
        }

        Destroy(clients);
        RestoreClient promotion = new(restored.World, 21, new(BackupJobKind.Promote, string.Empty) { TakesOver = !isPlanned }, east)
        {
            Original = original.World,
        };
        string summary = Check(promotion, isPlanned);

        SimulatedCluster cold = CreateCluster("c");
        cold.Adapt = shape =>
            shape with
            {
                ObjectStore = new PrefixedStore(standbyFaults.Store, "cold"),
                Backup = new BackupOptions { Interval = TimeSpan.Zero, Locations = [west] },
            };
        cold.Hosts.ForEach(static host => host.Boot());
        RestoreClient restore = new(
            cold.World,
            25,
            new(BackupJobKind.Restore, west.Url) { Backup = promotion.Report.Backup },
            standbyFaults.Store
        );
        RunToEnd(restore);
        string? difference = promotion
            .Contents.Except(restore.Contents)
            .Concat(restore.Contents.Except(promotion.Contents))
            .FirstOrDefault();
        SimulationFailure.Unless(difference is null, "standby", $"the promotion differs from a cold restore: {difference}");
        return summary;
    }

    private void RunToEnd(RestoreClient client)
    {
        client.Start();
        Liveness.Until(loop, Bound, () => client.IsDone, client.ToString);
    }

    private string Check(RestoreClient restore, bool isLossless)
    {
        restore.Start();
        loop.Run(long.MaxValue, loop.Steps + (options.Steps / 4), () => restore.IsDone);
        restored.Nemesis.Heal();
        restored.World.IsStopping = true;
        Liveness.Until(loop, Bound, () => restore.IsDone, restore.ToString);

        Verdict verdict = original.World.History.CheckRestored(isLossless ? loop.Now : restore.BackupTicks);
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

    private List<SimulatedClient> RunOriginal()
    {
        ClientWorld world = original.World;
        TransactionClient[] transactions =
        [
            new KeptTransactionClient(world, 2),
            .. Enumerable.Range(3, 4).Select(number => new TransactionClient(world, number)),
        ];
        List<SimulatedClient> clients =
        [
            new AdminClient(world, 0, 3, SimulatedCluster.Nodes),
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

        return clients;
    }

    private void Destroy(List<SimulatedClient> clients)
    {
        clients.ForEach(static client => client.Process.Kill());
        original.Destroy();
    }

    private string? NewestCut() =>
        Array.FindLast(storeFaults.Store.Keys(), static key => key.StartsWith(CutName.Root, StringComparison.Ordinal));

    private void Boot(SimulatedCluster cluster)
    {
        loop.Died = process => (process.Name.StartsWith('n') ? original : restored).Nemesis.Died(process);
        cluster.Hosts.ForEach(static host => host.Boot());
        cluster.Nemesis.Begin();
    }

    private SimulatedCluster CreateCluster(string prefix)
    {
        // The checker compares the backup's wall-clock time with the history, so clocks do not jump.
        SeededStream random = new(loop.Seed, $"cluster {prefix}");
        FaultMix mix = FaultMix.Draw(random) with { ClockJump = false, OrderlyStop = random.Coin() };
        return new SimulatedCluster(loop, prefix, mix, hasTiering: random.Below(4) > 0, ShapeOf);
    }

    private ClusterShape ShapeOf(Genesis genesis) =>
        new()
        {
            Genesis = genesis,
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
}
