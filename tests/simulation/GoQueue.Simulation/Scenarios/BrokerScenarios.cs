using GoQueue.Simulation.Clients.Groups;
using GoQueue.Simulation.Clients.Transactions;
using GoQueue.Simulation.Faults;
using GoQueue.Simulation.Isolation;
using GoQueue.Simulation.Running;
using GoQueue.Simulation.World;
using Microsoft.Extensions.Logging;

namespace GoQueue.Simulation.Scenarios;

/// <summary>The scenarios of whole brokers.</summary>
internal static class BrokerScenarios
{
    public static readonly Scenario Lone = new("lone", "one broker, its disk and its process fail", (seed, options, built) =>
        Run("lone", 1, seed, options, built)
    );

    public static readonly Scenario Cluster = new("cluster", "three whole brokers, replicated topics", (seed, options, built) =>
        Run("cluster", 3, seed, options, built)
    );

    public static readonly Scenario Large = new("large", "four to seven whole brokers, replicated topics", (seed, options, built) =>
        Run("large", 4 + (int)(seed % 4), seed, options, built)
    );

    public static readonly Scenario Liveness = new(
        "liveness",
        "three to seven whole brokers, of which some keep their faults while clients use the others",
        (seed, options, built) => RunLiveness(seed, options, built, static _ => { })
    );

    /// <summary>A failed flush would restart all nodes at the end, possibly during a slip.</summary>
    public static readonly Scenario Slips = new(
        "slips",
        "three to five whole brokers, of which one after the other starts with the wrong disk or at another address",
        (seed, options, built) =>
            Run(
                "slips",
                3 + (int)(seed % 3),
                seed,
                options with
                {
                    Steps = 3 * options.Steps,
                },
                built,
                static mix => mix with { WipedDisk = false, FlushFailure = false, Administration = true },
                static run => run.UseSlips()
            )
    );

    public static readonly Scenario Journal = new(
        "journal",
        "one or three whole brokers that always use the shared journal",
        (seed, options, built) => Run("journal", seed % 2 == 0 ? 1 : 3, seed, options with { UsesJournal = true }, built)
    );

    public static readonly Scenario Disks = new(
        "disks",
        "three whole brokers, of which one after the other loses its disk",
        (seed, options, built) =>
            Run("disks", 3, seed, options, built, mix =>
                mix with
                {
                    WipedDisk = true,
                    Majority = false,
                    PowerLoss = false,
                    SlowDisk = false,
                    MaxMillisBetween = 200,
                }
            )
    );

    /// <summary>The checker of replicas assumes that a disk keeps its data, so these runs check only the history.</summary>
    public static readonly Scenario Damage = new(
        "damage",
        "three whole brokers, of which one has a disk that hangs or loses data during a stop of all nodes",
        (seed, options, built) =>
            Run(
                "damage",
                3,
                seed,
                options with
                {
                    IsJudgedByHistoryAlone = true,
                },
                built,
                mix => new FaultMix { BadDisks = true, LostAnswers = mix.LostAnswers },
                groups: new SeededStream(seed, "damage-load").Pick([GroupLoad.None, GroupLoad.Shared, GroupLoad.Exclusive])
            )
    );

    public static readonly Scenario Groups = new(
        "groups",
        "three whole brokers, workers share the messages of their topics",
        (seed, options, built) => Run("groups", 3, seed, options with { Steps = 2 * options.Steps }, built, groups: GroupLoad.Shared)
    );

    /// <summary>Clocks do not jump, because a durable lease ends at a wall-clock time. A repeated request would publish twice.</summary>
    public static readonly Scenario Limits = new(
        "limits",
        "three whole brokers, groups with a filter and with rate and concurrency limits",
        (seed, options, built) =>
            Run(
                "limits",
                3,
                seed,
                options with
                {
                    Steps = 2 * options.Steps,
                },
                built,
                mix => mix with { ClockJump = false, RepeatedRequests = false },
                static run => run.UseDeclaredQueues()
            )
    );

    /// <inheritdoc cref="Limits"/>
    public static readonly Scenario Deposed = new(
        "deposed",
        "three whole brokers, a worker polls an isolated leader after its successor has confirmed an acknowledgement",
        (seed, options, built) =>
            Run(
                "deposed",
                3,
                seed,
                options,
                built,
                mix => new FaultMix { CutBothWays = true, LostAnswers = mix.LostAnswers },
                static run => run.UseDeposedLeaders()
            )
    );

    /// <inheritdoc cref="Limits"/>
    public static readonly Scenario Jobs = new(
        "jobs",
        "three whole brokers, workers that wait in long polls for jobs with one attempt",
        (seed, options, built) =>
            Run(
                "jobs",
                3,
                seed,
                options,
                built,
                mix => mix with { ClockJump = false, RepeatedRequests = false },
                static run => run.UseJobQueue()
            )
    );

    /// <inheritdoc cref="Limits"/>
    public static readonly Scenario Streams = new(
        "streams",
        "three whole brokers, a Kafka consumer reads the topic of a job queue",
        (seed, options, built) =>
            Run(
                "streams",
                3,
                seed,
                options,
                built,
                mix => mix with { ClockJump = false, RepeatedRequests = false },
                static run => run.UseKafkaReader()
            )
    );

    public static readonly Scenario Members = new(
        "members",
        "three whole brokers, members of a group have partitions of their own",
        (seed, options, built) => Run("members", 3, seed, options with { Steps = 2 * options.Steps }, built, groups: GroupLoad.Exclusive)
    );

    /// <summary>
    /// Clocks stay right: by one that is wrong for long, messages come early. What a jump does is a matter of the clock that they are due
    /// by.
    /// </summary>
    public static readonly Scenario Delays = new(
        "delays",
        "three whole brokers, messages are published for later",
        (seed, options, built) =>
            Run(
                "delays",
                3,
                seed,
                options with
                {
                    Steps = 2 * options.Steps,
                },
                built,
                mix => mix with { ClockJump = false, RepeatedRequests = false },
                hasDelays: true
            )
    );

    public static readonly Scenario Transactions = new(
        "transactions",
        "three whole brokers, producers write to several partitions at once",
        (seed, options, built) =>
            Run("transactions", 3, seed, options with { Steps = 2 * options.Steps }, built, transactions: TransactionLoad.Few)
    );

    public static readonly Scenario Lingering = new(
        "lingering",
        "three whole brokers with busy CPUs, many small transactions share flushes",
        (seed, options, built) =>
            Run("lingering", 3, seed, options with { Steps = 2 * options.Steps }, built, transactions: TransactionLoad.Many)
    );

    public static readonly Scenario Tiering = new(
        "tiering",
        "another scenario with tiered topics, no local retention and a faulty object store",
        (seed, options, built) =>
        {
            Scenario[] workloads = [Cluster, Transactions, Groups, Disks, Delays, Journal, Lone];
            return workloads[seed % (ulong)workloads.Length].Run(seed, options with { UsesTiering = true }, built) with
            {
                Scenario = "tiering",
                SettledUnderFaults = null,
            };
        }
    );

    /// <summary>Partitions with one replica rule out lost disks. Moved replicas and jumps of the clocks would change what the cases expect.</summary>
    public static RunReport RunLiveness(ulong seed, RunOptions options, Action<SimulationLoop> built, Action<LivenessPhase> created) =>
        Run(
            "liveness",
            3 + (int)(seed % 5),
            seed,
            options,
            built,
            static mix => mix with { WipedDisk = false, Administration = false, ClockJump = false },
            run => created(run.UseLastingFaults())
        );

    private static RunReport Run(
        string name,
        int nodes,
        ulong seed,
        RunOptions options,
        Action<SimulationLoop> built,
        Func<FaultMix, FaultMix>? change = null,
        Action<ClusterRun>? prepare = null,
        GroupLoad groups = GroupLoad.None,
        bool hasDelays = false,
        TransactionLoad transactions = TransactionLoad.None
    )
    {
        SimulationLoop loop = new(seed);
        built(loop);
        loop.LogLevel = options.IsWatched ? LogLevel.Debug : LogLevel.Warning;
        ClusterRun run = new(loop, nodes, options, change ?? (mix => mix), groups, hasDelays, transactions);
        prepare?.Invoke(run);
        string summary = run.Run(options);
        return new RunReport(name, seed, loop.Trace.Digest, loop.Steps, new TimeSpan(loop.Now), summary)
        {
            SettledUnderFaults = run.SettledUnderFaults,
            Lingered = run.Lingered,
        };
    }
}
