using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Isolation.Cases;
using GoQueue.Simulation.Network;
using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation;

/// <summary>Keeps some nodes faulty after the usual faults, and checks that the rest of the cluster works meanwhile (A1 to A4).</summary>
internal sealed class LivenessPhase(SimulatedNetwork network, IReadOnlyList<SimulatedHost> hosts, ClientWorld world)
{
    private const long ReactionTime = 15 * TimeSpan.TicksPerSecond;
    private const long CheckInterval = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>
    /// The most times that one request waits for a slow node. A job selection asks seven partitions in turn, twice. Each partition makes
    /// two quorum reads, which cross a slow controller's links four times each. The rest of the request takes fewer than 28 steps.
    /// </summary>
    private const int SlowSteps = (7 * 2 * 2 * 4) + 28;

    private static readonly Func<ITopicCases>[] TopicCases =
    [
        static () => new LogCases(),
        static () => new QueueCases(),
        static () => new MemberCases(),
        static () => new JobCases(),
        static () => new DelayCases(),
        static () => new TransactionCases(),
    ];

    private readonly SimulationLoop loop = world.Loop;
    private readonly SeededStream random = new(world.Loop.Seed, "liveness");
    private readonly SimulatedProcess client = new(world.Loop, 300, "probe", new HostClock(0, 0));
    private readonly ClientNetwork calls = new(world.Loop, hosts);
    private readonly LastingFaults faults = new(world.Loop, network, hosts);
    private readonly List<(ITopicCases Cases, TopicImage Topic)> prepared = [];
    private readonly List<SimulationFailure> failures = [];
    private readonly CallCoverage coverage = new();
    private int running;

    public IEnumerable<string> UncoveredCalls => coverage.Missing;

    /// <summary>
    /// Creates a topic for each kind of case in the healthy cluster. A topic has one partition on each node without replicas, or three
    /// partitions with three replicas.
    /// </summary>
    public void Prepare()
    {
        AwaitWholeCluster();
        foreach (ITopicCases cases in TopicCases.Select(static create => create()))
        {
            Prepare(cases, replicas: random.Coin() ? 3 : 1);
        }

        Finish(static () => { });
    }

    /// <summary>Call when the usual faults have ended. Half of the runs let the cluster recover from them first.</summary>
    public void Run()
    {
        world.Pace = 60;
        Liveness.Until(
            loop,
            TimeSpan.FromSeconds(60),
            () => hosts.All(static host => host is { HasServed: true, IsStopping: false }),
            static () => "every node runs"
        );
        if (random.Coin())
        {
            // Two replicas have a minimum of one. Such a topic must miss the restarts, after which its election can be unclean (ADR 0070).
            AwaitWholeCluster();
            Prepare(new LogCases(), replicas: 2);
            Finish(static () => { });
        }

        faults.Begin();
        AwaitReaction();
        CoreRules rules = new(hosts, faults, world.NewestImage);
        rules.CheckHealth();

        // Some runs outlast the election of preferred leaders, and the wait for absent replicas that can keep a partition offline.
        for (long end = loop.Now + (random.Below(16) == 0 ? TimeSpan.TicksPerMinute : 0); loop.Now < end; rules.CheckStable())
        {
            WriteHalfwayTo(end);
            loop.Run(loop.Now + CheckInterval, long.MaxValue);
        }

        foreach ((ITopicCases cases, TopicImage topic) in prepared)
        {
            Start(cases.GetType().Name, NewProbe(rules.Core, rules.IsServable), probe => cases.RunAsync(probe, topic));
        }

        Start(nameof(NewTopicCases), NewProbe(rules.Core, rules.IsServable), probe =>
            NewTopicCases.RunAsync(probe, keepsDeleted: hosts.All(host => faults.Of(host) != LastingFault.FullDisk))
        );
        Start(nameof(RegistryCases), NewProbe(rules.Core, rules.IsServable), RegistryCases.RunAsync);
        Finish(rules.CheckStable);

        NodeId[] core = [.. rules.Core.Select(static host => host.Node)];
        Start(nameof(ClusterCases), NewProbe(rules.Core, rules.IsServable), probe => ClusterCases.RunAsync(probe, core));
        Finish(rules.CheckStable);
        rules.CheckHealth();
        faults.End();
        world.Pace = 1;
    }

    public override string ToString() => $"lasting: {faults}";

    /// <summary>The rules do not apply yet, because the usual faults may just have ended.</summary>
    private void Prepare(ITopicCases cases, int replicas) =>
        Start(cases.GetType().Name, NewProbe(hosts, static (_, _) => true, new TimeSpan(ReactionTime)), async probe =>
        {
            TopicImage topic = await probe.CreateAsync(
                $"{Probe.TopicPrefix}{cases.GetType().Name}-{replicas}",
                replicas == 1 ? hosts.Count : 3,
                cases.Settings with
                {
                    ReplicationFactor = replicas,
                }
            );
            await cases.PrepareAsync(probe, topic);
            prepared.Add((cases, topic));
        });

    /// <summary>A restarted quorum first waits for its absent voters, and says so (ADR 0070).</summary>
    private void AwaitReaction()
    {
        long lastChange = faults.LastChange;
        long latest = loop.Now + TimeSpan.TicksPerMinute;
        while (loop.Now < lastChange + ReactionTime)
        {
            WriteHalfwayTo(lastChange + ReactionTime);
            loop.Run(loop.Now + CheckInterval, long.MaxValue);
            bool waits = hosts.Any(host =>
                faults.Of(host) == LastingFault.None && host.Program is ClusterBroker { Quorum.Status.VoterWait: not null }
            );
            lastChange = Math.Max(lastChange, waits ? Math.Min(loop.Now, latest) : 0);
        }
    }

    /// <summary>A follower without disk space leaves the ISR only at the partition's next write.</summary>
    private void WriteHalfwayTo(long end)
    {
        if ((end - loop.Now) / CheckInterval == ReactionTime / 2 / CheckInterval && hosts.Any(static host => host.Space.IsFull))
        {
            client.Start(WriteEverywhereAsync, "write");
        }
    }

    /// <summary>A commit is a write without a message.</summary>
    private Task WriteEverywhereAsync() =>
        TaskWaiting.AllAsync(
            from partition in prepared.SelectMany(static one => Probe.All(one.Topic))
            from host in hosts.Where(host => faults.Of(host) == LastingFault.None) // some of them may lack a link to the leader
            let commit = new CommitRequest("writer", null, [new(partition, Offset.Zero)])
            select calls.CallAsync(client, host.Index, node => node.Groups.CommitAsync(commit, default), new TimeSpan(ReactionTime))
        );

    private void AwaitWholeCluster() =>
        Liveness.Until(
            loop,
            TimeSpan.FromSeconds(60),
            () =>
                loop.Steps % 64 == 0
                && network.IsConnected()
                && hosts.All(static host => host.Program is ClusterBroker { IsServing: true, Unavailability: [] })
                && hosts.All(static host => host.Program!.Cluster.Health() is { OfflinePartitions: 0, UnderReplicatedPartitions: 0 }),
            static () => "every link is up, every node is ready, and every replica is in sync"
        );

    private Probe NewProbe(IReadOnlyList<SimulatedHost> nodes, Func<TopicImage, PartitionIndex, bool> isServable, TimeSpan? bound = null) =>
        new(
            calls,
            client,
            random.Pick(nodes).Index,
            isServable,
            bound ?? new(TimeSpan.TicksPerSecond + (SlowSteps * faults.Slowness)),
            coverage.Add
        );

    private void Start(string name, Probe probe, Func<Probe, Task> cases)
    {
        running++;
        client.Start(
            async () =>
            {
                try
                {
                    await cases(probe);
                }
                catch (SimulationFailure failure)
                {
                    failures.Add(new SimulationFailure(failure.Rule, $"{name}: {failure.Detail}"));
                }

                running--;
            },
            name
        );
    }

    /// <summary>Runs the started cases to their end, and reports the first failure of each.</summary>
    private void Finish(Action check)
    {
        while (running > 0)
        {
            loop.Run(loop.Now + CheckInterval, long.MaxValue);
            check();
        }

        if (failures.Count > 0)
        {
            throw new SimulationFailure(failures[0].Rule, string.Join("\n  and ", failures.Select(static failure => failure.Detail)));
        }
    }
}
