using GoQueue.Broker.Controller;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Journaling;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.History.Checking;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;
using GoQueue.PlantedFaults;
using GoQueue.Replication;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Clients.Delays;
using GoQueue.Simulation.Clients.Groups;
using GoQueue.Simulation.Clients.Transactions;
using GoQueue.Simulation.Faults;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Invariants;
using GoQueue.Simulation.Isolation;
using GoQueue.Simulation.Network;
using GoQueue.Simulation.Running;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Scenarios;

/// <summary>
/// Whole brokers, one or several: boots them, lets clients work under faults, heals, and holds everything against what was promised.
/// </summary>
internal sealed class ClusterRun
{
    /// <summary>Above the numbers of all other clients.</summary>
    private const int FirstQueueClient = 50;

    private const int StoreClient = 80;

    /// <summary>Members come and go within a run.</summary>
    private static readonly GroupOptions ShortSessions = new()
    {
        SessionTimeout = TimeSpan.FromSeconds(1),
        HeartbeatInterval = TimeSpan.FromMilliseconds(200),
        RebalanceTimeout = TimeSpan.FromSeconds(2),
        CoordinatorWait = TimeSpan.FromSeconds(2),
        TickInterval = TimeSpan.FromMilliseconds(50),
    };

    private readonly SimulationLoop loop;
    private readonly SimulatedNetwork network;
    private readonly List<SimulatedHost> hosts = [];
    private readonly ClientWorld world;
    private readonly SeededStream shape;
    private readonly FaultMix mix;
    private readonly Nemesis nemesis;
    private readonly ClockSlips? clockSlips;
    private readonly BusyMachines? busyMachines;
    private readonly List<SimulatedClient> clients = [];
    private readonly ReplicaChecker checker;
    private readonly MetadataObserver observer;
    private readonly bool hasCleaning;
    private readonly GroupLoad groups;
    private readonly string? historyFile;
    private MetadataImage newest = MetadataImage.Empty;
    private long acknowledgedUnderFaults;
    private string badDisk = "";
    private ClusterShape cluster;
    private DeliveryAudit? audit;
    private LivenessPhase? liveness;

    /// <param name="change">What the scenario wants of the mix of faults.</param>
    /// <param name="hasDelays">Messages are published for later.</param>
    /// <param name="transactions">How many producers write within transactions.</param>
    public ClusterRun(
        SimulationLoop loop,
        int nodes,
        RunOptions options,
        Func<FaultMix, FaultMix> change,
        GroupLoad groups,
        bool hasDelays,
        TransactionLoad transactions
    )
    {
        this.loop = loop;
        this.groups = groups;
        historyFile = options.HistoryFile;
        network = new SimulatedNetwork(loop, new NetworkOptions(), nodes);
        shape = new SeededStream(loop.Seed, "shape");
        mix = FaultMix.Draw(shape).WithBrokerFaults(new SeededStream(loop.Seed, "broker-faults"));
        mix = nodes == 1 ? mix with { Majority = true, WipedDisk = false, Administration = false } : mix;
        mix = change(mix);
        hasCleaning = new SeededStream(loop.Seed, "cleaning").Below(3) == 0;
        for (int i = 0; i < nodes; i++)
        {
            hosts.Add(
                new SimulatedHost(loop, network, i, new NodeId($"n{i}"), launch => new ClusterBroker(launch, cluster!))
                {
                    Neighbours = hosts,
                }
            );
        }

        // the newest value of a key may be an aborted one; and whether retention might take a record is known from inside only
        hasCleaning &= !options.IsJudgedByHistoryAlone && transactions == TransactionLoad.None;
        clockSlips = hasDelays ? new ClockSlips(loop, hosts) : null;
        busyMachines = transactions == TransactionLoad.Many ? new BusyMachines(loop.Seed) : null;
        cluster = Shape(options);
        checker = new ReplicaChecker(loop, hosts);
        world = new ClientWorld(loop, hosts)
        {
            CommittedEnd = options.IsJudgedByHistoryAlone ? static _ => new Offset(long.MaxValue) : checker.CommittedEnd,
            CommittedOf = checker.CommittedOf,
            // by the history alone a broker is believed where it begins
            StartOf = options.IsJudgedByHistoryAlone ? static _ => new Offset(long.MaxValue) : checker.StartOf,
            NewestImage = options.IsJudgedByHistoryAlone ? NewestKnown : () => checker.Newest,
            HasCleaning = hasCleaning,
            HasTiering = options.UsesTiering,
            HasFullReplication = mix.BadDisks,
            GroupLoad = groups,
            IsJudging = !options.IsJudgedByHistoryAlone,
        };
        world.Network.Use(mix);
        observer = new MetadataObserver(loop, hosts, world.History);
        loop.AfterStep = _ => observer.AfterStep();
        if (!options.IsJudgedByHistoryAlone)
        {
            audit = new(hosts);
            loop.AfterStep += checker.AfterStep;
            loop.AfterStep += _ => audit.AfterStep();
            loop.AfterStep += groups == GroupLoad.Exclusive ? _ => world.Members.Look() : null;
            loop.Dying = checker.Dying;
        }

        hosts.ForEach(host => host.Wiped = checker.Wiped);
        nemesis = new Nemesis(loop, network, hosts, mix)
        {
            DiskLoss = new DiskLoss(hosts, () => checker.Newest),
            HasRests = groups != GroupLoad.None,
        };
        loop.Died = nemesis.Died;
        loop.Describe = Describe;
        world.IsLosingDisk = () => nemesis.DiskLoss is { IsUnderWay: true };
        world.Isolate = mix.CutBothWays ? nemesis.Isolate : null;
        world.LookAtLeaders = observer.Look;
        int topics = 1 + shape.Below(3);
        clients.Add(new AdminClient(world, 0, topics, nodes));
        int workers = 1 + shape.Below(mix.BadDisks ? 1 : 3);
        SeededStream ids = new(loop.Seed, "message ids");
        for (int i = 0; i < workers; i++)
        {
            // a queue knows messages by their names: none may stand there twice
            bool isIdempotent = shape.Below(4) > 0 || groups != GroupLoad.None || mix.BadDisks;
            Acks acks = isIdempotent ? Acks.All : (Acks)shape.Below(3);
            bool hasIds = ids.Below(3) == 0;
            clients.Add(new ProducerClient(world, clients.Count, isIdempotent && !hasIds, hasIds ? Acks.All : acks, hasIds));
            clients.Add(new ConsumerClient(world, clients.Count));
        }

        for (int i = groups != GroupLoad.None ? 2 + shape.Below(3) : 0; i > 0; i--)
        {
            clients.Add(groups == GroupLoad.Shared ? new WorkerClient(world, clients.Count) : new MemberClient(world, clients.Count));
        }

        for (int i = hasDelays ? 2 : 0; i > 0; i--)
        {
            clients.Add(new DelayClient(world, clients.Count));
        }

        if (hasDelays)
        {
            clients.Add(new RecurringClient(world, clients.Count));
        }

        for (int i = (int)transactions; i > 0; i--)
        {
            clients.Add(i == 1 ? new KeptTransactionClient(world, clients.Count) : new TransactionClient(world, clients.Count));
        }

        if (groups == GroupLoad.Exclusive)
        {
            clients.Add(new KafkaCommitter(world, FirstQueueClient));
        }

        cluster = options.UsesTiering ? WithTiering(cluster) : cluster;
        if (mix.Administration)
        {
            clients.Add(new OperatorClient(world, clients.Count));
        }

        if (mix.Administration && nodes > 3 && new SeededStream(loop.Seed, "membership").Coin())
        {
            clients.Add(
                new MembershipClient(world, clients.Count, hosts)
                {
                    Removed = checker.Removed,
                    IsHealthy = () => nemesis.DiskLoss is { IsUnderWay: false } loss && loss.IsWhole(),
                }
            );
        }
    }

    /// <summary>Messages that consumer groups acknowledged before the faults ended; null without groups.</summary>
    public int? SettledUnderFaults { get; private set; }

    /// <inheritdoc cref="RunReport.Lingered"/>
    public int? Lingered => busyMachines?.Lingered;

    /// <summary>Replaces the plain producers and consumers, which would use most of the steps, with clients of declared groups.</summary>
    public void UseDeclaredQueues() => UseOnly(new DeclaredQueueClient(world, FirstQueueClient));

    /// <inheritdoc cref="UseDeclaredQueues"/>
    public void UseJobQueue() => UseOnly(new JobClient(world, FirstQueueClient));

    /// <inheritdoc cref="UseDeclaredQueues"/>
    public void UseDeposedLeaders() => UseOnly(new DeposingClient(world, FirstQueueClient));

    private void UseOnly(QueueClient queue)
    {
        clients.Add(queue);
        clients.RemoveAll(static client => client is ProducerClient or ConsumerClient);
        nemesis.HasRests = true;
    }

    /// <summary>Adds a phase with faults that stay. Its time limits are those of the default settings.</summary>
    public LivenessPhase UseLastingFaults()
    {
        cluster = cluster with
        {
            Controller = new ControllerOptions { Replica = cluster.Controller.Replica },
            Replication = new ReplicationOptions(),
            Raft = new RaftOptions(),
            Groups = new GroupOptions(),
            ProducerIdle = TimeSpan.FromDays(1),
            RunsRedrives = true,
            RunsMonitoring = true,
        };
        network.Blocked = cluster.IsolationBug == IsolationBug.HideLinks ? PeerMessageKind.NodeCondition : null;
        world.HasFullReplication = true;
        audit = new(hosts, stepsPerAudit: 256); // the cases add many partitions
        return liveness = new LivenessPhase(network, hosts, world);
    }

    /// <summary>Lets removed nodes return if the run removes any, and otherwise adds the slips with disks and addresses.</summary>
    public void UseSlips()
    {
        world.HasFullReplication = true;
        if (clients.OfType<MembershipClient>().SingleOrDefault() is { } membership)
        {
            membership.BootsRemovedNodes = true;
            return;
        }

        clients.RemoveAll(static client => client is OperatorClient); // it would move the only replicas
        clients.Add(new Slips(world, FirstQueueClient, hosts, nemesis));
    }

    /// <summary>Adds a Kafka consumer to the job queue.</summary>
    public void UseKafkaReader()
    {
        UseJobQueue();
        clients.Add(new KafkaReader(world, FirstQueueClient + 1, JobClient.Topic));
    }

    /// <summary>Runs the whole of it; what it did, in a few words.</summary>
    public string Run(RunOptions options)
    {
        try
        {
            Work(options);
        }
        catch (SimulationFailure failure) when (options.IsJudgedByHistoryAlone)
        {
            if (failure.Rule == "L15")
            {
                world.History.NotWell(failure.Detail);
            }

            if (failure.Rule == "M6")
            {
                observer.LookAtTheEnd(); // its clients saw it at the end, and the history shall show it too
            }

            Judge(); // as far as it goes; what it does not show remains the failure that it was
            throw;
        }

        Judge();
        SimulationFailure.Unless(
            groups == GroupLoad.None || world.Settled > 0 || world.Partitions.TrueForAll(world.IsGone),
            "harness",
            $"no message of a group was acknowledged: the run proves nothing"
        );
        int removals = clients.OfType<MembershipClient>().Sum(client => client.Removals);
        int delayed = clients.OfType<DelayClient>().Sum(client => client.Accepted);
        TransactionClient[] transactions = [.. clients.OfType<TransactionClient>()];
        int committed = transactions.Sum(static client => client.Committed);
        SimulationFailure.Unless(
            transactions.Length == 0 || committed > 0 || world.Partitions.TrueForAll(world.IsGone),
            "harness",
            $"no transaction was committed: the run proves nothing"
        );
        string ended =
            transactions.Length > 0
                ? $" {committed} transactions committed and {transactions.Sum(static client => client.Aborted)} aborted,"
                : "";
        string settled = groups != GroupLoad.None ? $" {SettledUnderFaults} of {world.Settled} messages settled under faults," : "";
        settled += string.Concat(clients.OfType<DeclaredQueueClient>().Select(static queue => $" {queue.Acknowledged} acks,"));
        settled += string.Concat(
            clients.OfType<StoreFaults>().Select(static one => $" {one.Store.Puts} uploads and {one.Store.Reads} downloads,")
        );
        return $"{hosts.Count} nodes,{settled}{ended}{(delayed > 0 ? $" {delayed} messages for later, {clients.OfType<RecurringClient>().Sum(client => client.Runs)} runs of schedules," : "")}{(removals > 0 ? $" {removals} removed and replaced," : "")}{(hasCleaning ? " logs are cleaned," : "")} {world.Operations} operations, {acknowledgedUnderFaults} of {world.Histories.Sum(history => history.Acknowledged)} acknowledged under faults, "
            + $"{world.Histories.Sum(history => history.Read)} read, {hosts.Sum(host => host.Boots)} boots; {badDisk}{mix} {liveness}{clients.OfType<Slips>().SingleOrDefault()}";
    }

    private void Work(RunOptions options)
    {
        if (SimulatedUpgrade.IsDrawn(loop.Seed) && liveness is null && !clients.OfType<Slips>().Any())
        {
            new SimulatedUpgrade(world).Start(network, hosts);
        }

        hosts.ForEach(static host => host.Boot());
        liveness?.Prepare();
        clients.ForEach(static client => client.Start());
        nemesis.Begin();
        clockSlips?.Begin();
        if (mix.BadDisks)
        {
            badDisk = new BadDisks(loop, hosts, world).Run();
        }
        else
        {
            loop.Run(long.MaxValue, loop.Steps + options.Steps);
        }

        clockSlips?.End();
        nemesis.Heal();
        world.Network.Use(null);
        acknowledgedUnderFaults = world.Histories.Sum(history => history.Acknowledged);
        SettledUnderFaults = groups != GroupLoad.None ? world.Settled : null;
        SettledUnderFaults ??= clients.Exists(static client => client is QueueClient)
            ? clients.OfType<QueueClient>().Sum(static client => client.Acknowledged)
            : null;
        liveness?.Run();
        AwaitOpenTransactions();
        Liveness.Await(loop, world, clients, TimeSpan.FromSeconds(60));
        checker.CheckKeys();
        foreach (DelayClient client in clients.OfType<DelayClient>())
        {
            client.CheckReplaced();
        }

        observer.LookAtTheEnd();
    }

    /// <summary>
    /// T9: once every partition is led, readers of committed messages wait behind what clients left open for the time-out and 2 s at most.
    /// </summary>
    private void AwaitOpenTransactions()
    {
        if (!clients.Exists(static client => client is TransactionClient))
        {
            return;
        }

        Liveness.Until(
            loop,
            TimeSpan.FromSeconds(60),
            () =>
                NewestKnown()
                    .Topics.All(topic =>
                        topic.Partitions.All(partition => IsLed(new TopicPartition(topic.Id, partition.Index), partition))
                    ),
            static () => "every partition is led"
        );
        HashSet<(TopicPartition, ProducerId, short)> left = [.. OpenTransactions()];
        Liveness.Until(
            loop,
            TransactionClient.Timeout + TimeSpan.FromSeconds(2),
            () => !left.Overlaps(OpenTransactions()),
            () => $"these transactions are over: {string.Join(' ', left.Intersect(OpenTransactions()))}"
        );
    }

    private bool IsLed(TopicPartition id, PartitionImage partition) =>
        hosts.Exists(host =>
            host.Node == partition.Leader
            && host.Program is ClusterBroker { Broker: { } broker }
            && broker.Replicas.Any(replica => replica.Partition == id && replica.Status.LeadingEpoch == partition.LeaderEpoch)
        );

    private IEnumerable<(TopicPartition Partition, ProducerId Producer, short Epoch)> OpenTransactions() =>
        from host in hosts
        where host.IsUp
        let program = host.Program as ClusterBroker
        where program is { Broker: not null }
        from replica in program.Broker!.Replicas
        where replica.Status.LeadingEpoch != LeaderEpoch.None
        from open in replica.State.Transactions.Open
        where !open.First.IsNone
        select (replica.Partition, open.Producer, open.Epoch);

    /// <summary>By what its clients saw, with the checker that judges real clusters.</summary>
    private void Judge()
    {
        if (historyFile is not null)
        {
            world.History.Write(historyFile);
        }

        Verdict verdict = world.History.Judge();
        Anomaly? worst = verdict.Errors.FirstOrDefault();
        SimulationFailure.Unless(
            worst is null,
            $"{worst?.Definition.Id}",
            $"the history of the clients shows it: {verdict}; {worst?.Evidence[0]}"
        );
        // many commits without an answer fit in too many orders
        string? doubt = verdict.Reasons.FirstOrDefault(static reason =>
            !reason.StartsWith("the linearizability search for", StringComparison.Ordinal)
        );
        SimulationFailure.Unless(doubt is null || world.History.Asked == 0, "harness", $"the history is none: {doubt}");
    }

    /// <summary>The newest image that a node has had whenever this was asked.</summary>
    private MetadataImage NewestKnown()
    {
        foreach (SimulatedHost host in hosts)
        {
            if (host.Program is ClusterBroker { Image: { } image } && image.Version > newest.Version)
            {
                newest = image;
            }
        }

        return newest;
    }

    private string Describe() =>
        $"{mix} {liveness}"
        + Environment.NewLine
        + string.Join(
            Environment.NewLine,
            hosts.Select(host => "  " + (host.Program is ClusterBroker program ? Describe(host, program) : $"{host.Node} is down"))
        );

    private static string Describe(SimulatedHost host, ClusterBroker program)
    {
        if (program is not { Image: { } image, Quorum: { } quorum, Broker: { } broker })
        {
            return $"{host.Node} is starting";
        }

        return $"{host.Node} image {image.Version} {quorum.Status} [{string.Join("; ", quorum.Status.Members)}] "
            + $"transactions [{string.Join(' ', image.Transactions.Open.Select(static one => $"{one.Name} {one.State} {one.ProducerId}#{one.Epoch} {string.Join(',', one.Partitions)}"))}] brokers [{string.Join(' ', image.Brokers.Select(known => $"{known.Node}#{known.Epoch}{(known.IsFenced ? " fenced" : "")}"))}]"
            + string.Concat(
                image.Topics.SelectMany(topic =>
                    topic.Partitions.Select(partition =>
                        $"{Environment.NewLine}      {topic.Id}-{partition.Index} led by {partition.Leader} e{partition.LeaderEpoch} p{partition.PartitionEpoch} isr {partition.InSync} elr {partition.EligibleLeaders} of {partition.Replicas}"
                    )
                )
            )
            + string.Concat(
                broker.Replicas.Select(loop =>
                    $"{Environment.NewLine}      {loop.Partition} {loop.Replica.Role} e{loop.Replica.Epoch} {loop.FirstKept}..{loop.EndOffset} promises {loop.Replica.PromisedStart} starts at {loop.Status.LogStart}{(loop.Replica.KnowsStart ? "" : "?")} scheduled {loop.State.Schedule.Count} behind {loop.State.Schedule.Delivered} next {loop.State.Schedule.Entries.FirstAfter(loop.State.Schedule.Delivered)} transactions [{string.Join(' ', loop.State.Transactions.Open.Select(static open => $"{open.Producer}#{open.Epoch}@{open.First}"))}] stable {loop.Status.StableEnd} durable {loop.Replica.DurableEnd} hw {loop.Status.ReadableEnd}{(loop.HasFailed ? " FAILED" : "")}{(loop.Replica.PendingProposal is { } pending ? $" wants {string.Join(',', pending.InSync.Select(member => member.Node))} on p{pending.PartitionEpoch} asked {!loop.Replica.HasProposal}" : "")} {loop.CloseError}"
                )
            );
    }

    /// <summary>Tiny sizes and times make a short run upload, evict, download and delete.</summary>
    private ClusterShape WithTiering(ClusterShape cluster)
    {
        StoreFaults faults = new(world, StoreClient);
        clients.Add(faults);
        nemesis.HasRests = true;
        return cluster with
        {
            ObjectStore = faults.Store,
            MaxSegmentBytes = 1024 << shape.Below(2),
            MaintenanceInterval = TimeSpan.FromMilliseconds(100),
            Tiering = new TieringOptions
            {
                CacheBytes = 4096 << shape.Below(8),
                Interval = TimeSpan.FromMilliseconds(100 << shape.Below(6)),
                DeleteDelay = TimeSpan.FromMilliseconds(300),
                ReadTimeout = TimeSpan.FromMilliseconds(500),
            },
        };
    }

    private ClusterShape Shape(RunOptions options)
    {
        QuorumMember[] members = [.. hosts.Select(host => new QuorumMember(host.Node, host.Incarnation, "sim", host.Index + 1))];
        RaftFaults raftBug = Enum.TryParse(options.Bug, ignoreCase: true, out RaftFaults knownFault) ? knownFault : RaftFaults.None;
        DeliberateBugs bug = Enum.TryParse(options.Bug, ignoreCase: true, out DeliberateBugs knownBug) ? knownBug : DeliberateBugs.None;

        // Crashes alone must lose nothing however short the wait for absent voters is.
        bool isImpatient = !mix.BadDisks && new SeededStream(loop.Seed, "restart-wait").Below(4) > 0;
        TimeSpan restartWait = isImpatient ? TimeSpan.FromMilliseconds(100) : new RaftOptions().RestartWait;
        return new ClusterShape
        {
            Fault = Enum.TryParse(options.Bug, ignoreCase: true, out PlantedFault knownLie) ? knownLie : PlantedFault.None,
            MetadataFault = Enum.TryParse(options.Bug, ignoreCase: true, out MetadataFault metadataFault)
                ? metadataFault
                : MetadataFault.None,
            IsolationBug = Enum.TryParse(options.Bug, ignoreCase: true, out IsolationBug isolationBug) ? isolationBug : IsolationBug.None,
            Journal = SimulatedJournal.DrawSizes(loop.Seed, options.Bug),
            JournalMode = options.UsesJournal ? JournalMode.On : null,
            IsMachineBusy = () => busyMachines?.IsBusy() ?? false,
            Genesis = new Genesis("simulated", [.. members.Take(Genesis.MaxVoters)], [.. members.Skip(Genesis.MaxVoters)]),
            Raft = new RaftOptions
            {
                SnapshotEveryEntries = 5 + shape.Below(200),
                Faults = raftBug,
                RestartWait = restartWait,
            },
            Controller = new ControllerOptions
            {
                UnconfirmedWait = restartWait,
                Replica = new ReplicaOptions { Bugs = bug },
                PreferredLeaderInterval = shape.Below(4) == 0 ? TimeSpan.FromMilliseconds(400) : TimeSpan.FromMinutes(1),
            },
            Replication = new ReplicationOptions
            {
                Replica = new ReplicaOptions { Bugs = bug, MaxLag = TimeSpan.FromMilliseconds(200 << shape.Below(6)) },
            },
            MaxSegmentBytes =
                shape.Below(2) == 0 ? 2048 << shape.Below(4)
                : hasCleaning ? 8192
                : 1 << 30,
            Groups = groups == GroupLoad.Exclusive ? ShortSessions : new GroupOptions { MaxInFlight = GroupSettler.MaxInFlight },
            MaintenanceInterval = hasCleaning ? TimeSpan.FromMilliseconds(300) : TimeSpan.FromSeconds(2),
            // longer than the faults make a client repeat a request
            ProducerIdle =
                mix.ClockJump || clockSlips is not null
                    ? TimeSpan.FromDays(1)
                    : TimeSpan.FromMilliseconds(Math.Max(30_000, 3 * options.Steps)),
        };
    }
}
