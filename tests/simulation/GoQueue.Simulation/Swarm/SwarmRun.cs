using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.PlantedFaults;
using GoQueue.Replication;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Faults;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Invariants;
using GoQueue.Simulation.Running;
using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.Swarm.Actors;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Simulation.Swarm;

/// <summary>Mixes a random set of delivery features on one topic, and checks the ledger. See docs/internals/testing/swarm.md.</summary>
internal sealed class SwarmRun
{
    public static readonly Scenario Scenario = new("swarm", "three whole brokers, random delivery features on one topic", Run);

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    private readonly SimulationLoop loop;
    private readonly RunOptions options;
    private readonly SwarmPlan plan;
    private readonly SwarmWorld world;
    private readonly FaultMix mix;
    private readonly StoreFaults storeFaults;
    private readonly Administrator administrator;
    private readonly Observer observer;
    private readonly List<Actor> clients = [];
    private readonly Dictionary<SimulatedCluster, ReleaseAudit> releases = [];

    private SwarmRun(SimulationLoop loop, RunOptions options)
    {
        this.loop = loop;
        this.options = options;
        plan = new SwarmPlan(loop.Seed, options.Features ?? FeatureSets.Draw(loop.Seed))
        {
            Bug = Enum.TryParse(options.Bug, ignoreCase: true, out SwarmBug bug) ? bug : SwarmBug.None,
        };

        // Clocks do not jump, because the ledger compares times. A repeated request would publish twice.
        SeededStream random = new(loop.Seed, "mix");
        mix = FaultMix.Draw(random).WithBrokerFaults(random) with
        {
            OrderlyStop = true,
            ClockJump = false,
            RepeatedRequests = false,
            WipedDisk = false,
            MaxMillisBetween = 500 << random.Below(3),
        };
        PlantedFault fault = Enum.TryParse(options.Bug, ignoreCase: true, out PlantedFault known) ? known : PlantedFault.None;
        world = new SwarmWorld(loop, plan)
        {
            Cluster = CreateCluster("n"),
            Releases = releases,
            Fault = new(fault, random.AsRandom(), TimeProvider.System),
        };
        storeFaults = new StoreFaults(world.Cluster.World, 0);
        administrator = new Administrator(world);
        observer = new Observer(world);
        loop.Died = process => world.Cluster.Nemesis.Died(process);
        loop.Describe = () => $"features: {string.Join(',', plan.Features)}";
        loop.Logged = CountLosses;
    }

    private Ledger Ledger => world.Ledger;

    private static RunReport Run(ulong seed, RunOptions options, Action<SimulationLoop> built)
    {
        SimulationLoop loop = new(seed) { LogLevel = options.IsWatched ? LogLevel.Debug : LogLevel.Warning };
        built(loop);
        SwarmRun run = new(loop, options);
        run.Work();
        run.Drain();
        List<Account> accounts = run.Ledger.Close();
        LossRules.Check(run.Ledger, accounts);
        ReturnRules.Check(run.Ledger, accounts);
        OrderRules.Check(run.Ledger, accounts);
        FanOutRules.Check(run.Ledger);
        LeaseRules.Check(run.Ledger, accounts);
        ReportRules.Check(run.Ledger, accounts);
        SwarmCoverage coverage = SwarmCoverage.Of(run.Ledger, accounts);
        string summary = $"{coverage.Messages} messages, {coverage.Excused} excused; {loop.Describe!()}";
        return new RunReport("swarm", seed, loop.Trace.Digest, loop.Steps, new TimeSpan(loop.Now), summary) { Coverage = coverage };
    }

    private void Work()
    {
        SimulatedUpgrade upgrade = new(world.Cluster.World);
        world.IsUpgrading = plan.Has(Feature.Upgrade);
        if (world.IsUpgrading)
        {
            upgrade.Start(world.Cluster.Network, world.Cluster.Hosts);
        }

        world.Cluster.Hosts.ForEach(static host => host.Boot());
        Await(administrator, administrator.SetUpAsync);
        if (world.IsUpgrading)
        {
            administrator.Process.Start(() => administrator.CompleteUpgradeAsync(upgrade), "upgrade");
        }

        StartClients();
        if (plan.Has(Feature.Faults))
        {
            world.Cluster.Nemesis.Begin();
            world.Cluster.World.Network.Use(mix);
            storeFaults.Start();
            world.AimedCrashes = plan.Draw("aimed", 3);
            StopMirror();
            RunFor(5000);
            world.AimedCrashes = 0;
            world.Cluster.Nemesis.Heal();
            world.Cluster.World.Network.Use(null);
            world.Cluster.World.IsStopping = true;
        }

        RunFor(plan.Has(Feature.Faults) ? 2200 : 4500);
        Liveness.Until(loop, Bound, () => !world.IsUpgrading, static () => "the upgrade is finalized");
        if (plan.Has(Feature.Promotion))
        {
            Move(Feature.Promotion, Promote);
        }

        if (plan.Has(Feature.Restore))
        {
            Move(Feature.Restore, Restore);
        }
    }

    /// <summary>Stops the only replica of the second subscriber, so that its copies must wait in the log of the SNS topic.</summary>
    private void StopMirror()
    {
        if (world.SnsTopic is null || plan.Draw("mirror", 4) == 0)
        {
            return;
        }

        SimulatedHost host = world.Cluster.Hosts.Single(one =>
            world
                .Cluster.World.NewestImage()
                .Topics.Any(topic => topic.Name == world.MirrorQueue && topic.Partitions[0].Replicas.Contains(one.Node))
        );
        host.Retire();
        host.Crash(CrashMode.KeepAll);
        loop.Schedule(
            6500 * TimeSpan.TicksPerMillisecond,
            null,
            "restart",
            _ =>
            {
                host.PutToUse();
                host.Boot();
            },
            null
        );
    }

    private void Drain()
    {
        world.IsDraining = true;
        if (plan.Has(Feature.Redrive))
        {
            Operator last = clients.OfType<Operator>().Single();
            Await(last, last.RedriveAsync);
        }

        RunFor(10); // the last requests arrive
        Await(observer, observer.DrainAsync);
        if (plan.Has(Feature.WorkQueue))
        {
            Await(observer, observer.AwaitDeletionAsync);
        }

        Producer producer = clients.OfType<Producer>().Single();
        Await(producer, async () =>
        {
            while (!await producer.PublishAsync())
            {
                await Task.Delay(TimeSpan.FromSeconds(1), producer.Process.Time);
            }
        });
        Await(observer, observer.DrainAsync);

        // The consumers finish their batches, and retention deletes the messages that it has counted as lost.
        RunFor(plan.Has(Feature.Retention) ? 700 : 100);
        Await(observer, observer.ReadLogsAsync);
    }

    /// <summary>Starts all clients, except the consumers that still run.</summary>
    private void StartClients()
    {
        Producer producer = new(world);
        Operator @operator = new(world, producer);
        HandleUser handles = new(world, producer);
        Observer watcher = new(world);
        List<Consumer> consumers = [];
        if (clients.Count == 0)
        {
            consumers.Add(new NativeConsumer(world, "first", Ledger.Main));
            consumers.Add(plan.Has(Feature.Sqs) ? new SqsConsumer(world) : new NativeConsumer(world, "second", Ledger.Main));
            consumers.AddRange(plan.Has(Feature.Bystander) ? [new NativeConsumer(world, "bystander", Ledger.Bystander)] : []);
        }

        consumers.AddRange(plan.Has(Feature.Kafka) ? [new KafkaConsumer(world)] : []);
        Start(producer, producer.RunAsync);
        Start(@operator, @operator.RunAsync);
        Start(handles, handles.RunAsync);
        Start(watcher, watcher.RunAsync);
        consumers.ForEach(consumer => Start(consumer, consumer.RunAsync));

        void Start(Actor client, Func<Task> work)
        {
            clients.Add(client);
            client.Process.Start(work, "client");
        }
    }

    /// <summary>The clients vanish with their leases and open transactions.</summary>
    private void KillClients(Predicate<Actor> selects)
    {
        clients.FindAll(selects).ForEach(static client => client.Process.Kill());
        clients.RemoveAll(selects);
    }

    private void Move(Feature feature, Action move)
    {
        Call period = new(world.Now);
        move();
        period.End = world.Now;
        Ledger.Moves.Add(period);
        Ledger.Effects.Add((feature, world.Now));
        RunFor(1500);
    }

    /// <summary>The clients keep their receipts and handles through a planned switch. The workers and members also survive a forced one.</summary>
    private void Promote()
    {
        SimulatedCluster standby = CreateCluster("r");
        standby.Hosts.ForEach(static host => host.Boot());
        RestoreClient follower = new(standby.World, 1, new(BackupJobKind.Follow, StoreOf("n").Url), storeFaults.Store);
        Await(administrator, () => administrator.RunAsync(new(BackupJobKind.Create, "")));
        follower.Start();
        Liveness.Until(loop, Bound, () => follower.IsDone, follower.ToString);
        bool isForced = plan.Draw("forced", 3) == 0;
        if (isForced)
        {
            KillClients(static client => client is not (NativeConsumer or SqsConsumer));
        }
        else
        {
            Await(administrator, () => administrator.RunAsync(new(BackupJobKind.Freeze, "")));
        }

        world.Cluster.Destroy();
        world.Cluster = standby;
        BackupReport promoted = new();
        Await(administrator, async () => promoted = await administrator.RunAsync(new(BackupJobKind.Promote, "") { TakesOver = isForced }));
        if (isForced)
        {
            Ledger.Cut(promoted.Time.Value - SwarmWorld.Epoch - Ledger.Skew);
            world.Topic = standby.World.NewestImage().Topics.Single(one => one.Id == world.Topic.Id);
            StartClients();
        }
    }

    private void Restore()
    {
        KillClients(static _ => true);
        RunFor(10); // the last requests arrive
        Await(observer, observer.AwaitChangesAsync);
        Await(administrator, () => administrator.RestoreAsync(StoreOf("backups").Url));
        StartClients();
    }

    private void RunFor(int millis) => loop.Run(loop.Now + (millis * TimeSpan.TicksPerMillisecond), long.MaxValue);

    private void Await(Actor actor, Func<Task> work)
    {
        Task? task = null;
        actor.Process.Start(() => task = work(), "step");
        loop.Run(loop.Now + Bound.Ticks, long.MaxValue, () => task is { IsCompletedSuccessfully: true });
        IEnumerable<string> errors = clients.Prepend(actor).Select(static one => $"\n  {one.Process} {one.LastError}");
        SimulationFailure.Unless(task!.IsCompleted, "W6", $"{observer.Obstacle}; the last errors are:{string.Concat(errors)}");
    }

    /// <summary>A Kafka group can lack the state that stores its count.</summary>
    private void CountLosses(EventId id, object? state)
    {
        Ledger.WasShort |= id.Name == "UnsettledMessagesDeleted" && mix.DiskFull && plan.Has(Feature.Faults);
        if (id.Name == "UnsettledMessagesDeleted" && state is IEnumerable<KeyValuePair<string, object?>> pairs)
        {
            Dictionary<string, object?> fields = new(pairs);
            long lost = fields["Group"] is Ledger.Kafka ? (long)fields["Messages"]! : 0;
            Ledger.ReportedLosses[Ledger.Kafka] = Ledger.ReportedLosses.GetValueOrDefault(Ledger.Kafka) + lost;
            world.Aim(((PartitionIndex)fields["Partition"]!).Value);
        }
    }

    private PrefixedStore StoreOf(string prefix) => new(storeFaults.Store, prefix);

    /// <summary>Tiny segments and intervals make a short run delete, compact and evict.</summary>
    private SimulatedCluster CreateCluster(string prefix)
    {
        SimulatedCluster cluster = new(loop, prefix, mix, hasTiering: false, genesis => new ClusterShape
        {
            Genesis = genesis,
            Raft = new RaftOptions { RestartWait = TimeSpan.FromMilliseconds(100) },
            Controller = new() { UnconfirmedWait = TimeSpan.FromMilliseconds(100) },
            Replication = new ReplicationOptions
            {
                Replica = new ReplicaOptions
                {
                    Bugs = Enum.TryParse(options.Bug, ignoreCase: true, out DeliberateBugs bug) ? bug : DeliberateBugs.None,
                    MaxLag = TimeSpan.FromSeconds(1),
                },
            },
            Groups = new GroupOptions { HeartbeatInterval = TimeSpan.FromMilliseconds(200), RebalanceTimeout = TimeSpan.FromSeconds(2) },
            Journal = SimulatedJournal.DrawSizes(loop.Seed, options.Bug),
            MaxSegmentBytes = 1024 << plan.Draw("segments", 3),
            MaintenanceInterval = TimeSpan.FromMilliseconds(200),
            ProducerIdle = TimeSpan.FromDays(1),
            IsMachineBusy = static () => false,
            RunsRelays = plan.Has(Feature.Sqs),
            RunsRedrives = plan.Has(Feature.Redrive),
            ObjectStore = plan.Has(Feature.Tiering) || plan.Has(Feature.Promotion) ? StoreOf(prefix) : null,
            Tiering = new TieringOptions
            {
                Interval = TimeSpan.FromMilliseconds(plan.Has(Feature.Promotion) ? 1000 : 200),
                ReadTimeout = TimeSpan.FromMilliseconds(500),
            },
            Backup = new BackupOptions
            {
                Interval = plan.Has(Feature.Promotion) && prefix == "n" ? TimeSpan.FromSeconds(1) : TimeSpan.Zero,
                IncludesAllTopics = true,
                SkipsUnavailable = false,
                Locations = [StoreOf("n"), StoreOf("backups")],
            },
        });
        DeliveryAudit audit = new(cluster.Hosts, stepsPerAudit: 128);
        loop.AfterStep += _ => audit.AfterStep();
        if (plan.Has(Feature.Release))
        {
            releases[cluster] = new ReleaseAudit(cluster.Hosts);
            loop.AfterStep += releases[cluster].AfterStep;
        }

        return cluster;
    }
}
