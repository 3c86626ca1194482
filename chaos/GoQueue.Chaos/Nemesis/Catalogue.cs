using GoQueue.Chaos.Machine;
using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Nemesis;

/// <summary>The table of faults.</summary>
internal static class Catalogue
{
    // Below, at and above the time-outs of the product: heartbeats every 0.2 s, a silent link after 1 s, a node fenced after 3 s.
    private static readonly (double Least, double Most) Short = (2, 8);
    private static readonly (double Least, double Most) Usual = (4, 14);
    private static readonly (double Least, double Most) Long = (10, 18);

    public static IReadOnlyList<FaultKind> All { get; } =
    [
        new("kill-one", "SIGKILL of one node", FaultScope.SomeNodes, Short, (bed, random) => new Kill(bed, random, 1))
        {
            Hooks = ("kill", "start"),
        },
        new("kill-minority", "simultaneous SIGKILL of a minority", FaultScope.SomeNodes, Short, (bed, random) =>
            new Kill(bed, random, Minority(bed.Nodes.Count))
        )
        {
            Nodes = 5,
            Takes = Minority,
        },
        new("kill-majority", "simultaneous SIGKILL of a majority", FaultScope.SomeNodes, Short, (bed, random) =>
            new Kill(bed, random, Majority(bed.Nodes.Count))
        )
        {
            Takes = Majority,
        },
        new("kill-all", "simultaneous SIGKILL of all nodes", FaultScope.AllNodes, Short, (bed, random) =>
            new Kill(bed, random, bed.Nodes.Count)
        ),
        new("pause-one", "SIGSTOP of one node", FaultScope.SomeNodes, (0.3, 15), (bed, random) => new Pause(bed, random, 1))
        {
            Hooks = ("pause", "resume"),
        },
        new("pause-majority", "simultaneous SIGSTOP of a majority", FaultScope.SomeNodes, (0.3, 10), (bed, random) =>
            new Pause(bed, random, Majority(bed.Nodes.Count))
        )
        {
            Takes = Majority,
        },
        new("pause-all", "simultaneous SIGSTOP of all nodes", FaultScope.AllNodes, (0.3, 8), (bed, random) =>
            new Pause(bed, random, bed.Nodes.Count)
        ),
        new("planned-stop", "SIGTERM of one node, which stays down", FaultScope.SomeNodes, Usual, (bed, random) =>
            new PlannedStop(bed, random)
        ),
        new("rolling-restart", "rolling restart with SIGTERM", FaultScope.AllNodes, (15, 25), (bed, random) =>
            new RollingRestart(bed, random)
        ),
        new("power-one", "power loss on one node: data that was not fsynced is lost", FaultScope.SomeNodes, Short, (bed, random) =>
            new PowerLoss(bed, random, 1)
        )
        {
            Needs = Needs.Disk,
        },
        new("power-all", "simultaneous power loss on all nodes", FaultScope.AllNodes, Short, (bed, random) =>
            new PowerLoss(bed, random, bed.Nodes.Count)
        )
        {
            Needs = Needs.Disk,
        },
        new("disk-full", "full disk on one node", FaultScope.SomeNodes, Usual, (bed, random) => new FullDisk(bed, random))
        {
            Needs = Needs.Disk,
        },
        new("disk-slow", "disk throughput limited to 64 KiB/s", FaultScope.SomeNodes, Usual, (bed, random) => new SlowDisk(bed, random, 64))
        {
            Needs = Needs.Disk | Needs.Groups,
        },
        new("disk-error", "every write, flush and read of a disk fails with EIO", FaultScope.SomeNodes, Short, (bed, random) =>
            new DiskError(bed, random)
        )
        {
            Needs = Needs.Disk,
        },
        new("disk-wiped", "a node restarts with an empty disk", FaultScope.DamagedNode, Short, (bed, random) => new WipedDisk(bed, random)),
        new("disk-old", "a node restarts with the disk of an earlier incarnation", FaultScope.DamagedNode, Long, (bed, random) =>
            new OldDisk(bed, random)
        ),
        new("disk-hung", "every write to a disk blocks", FaultScope.SomeNodes, (20, 25), (bed, random) => new HungDisk(bed, random))
        {
            Needs = Needs.Disk,
        },
        .. DamageKinds(),
        .. FullStops(),
        new("cut-one", "one node isolated from the others", FaultScope.Cuts, Usual, Cut(Patterns.Single))
        {
            Needs = Needs.Network,
            Hooks = ("cut", "heal"),
        },
        new("cut-halves", "network partition into two halves", FaultScope.Cuts, Usual, Cut(Patterns.Halves))
        {
            Needs = Needs.Network,
            Nodes = 5,
        },
        new("cut-bridge", "two halves connected only through one bridge node", FaultScope.Cuts, Usual, Cut(Patterns.Bridge))
        {
            Needs = Needs.Network,
        },
        new("cut-ring", "every node reaches a different majority", FaultScope.Cuts, Usual, Cut(Patterns.MajorityRing))
        {
            Needs = Needs.Network,
        },
        new("cut-one-way", "one link fails in one direction", FaultScope.Cuts, Usual, Cut(Patterns.OneWay)) { Needs = Needs.Network },
        new("cut-mute", "a node receives from its peers but cannot send to them", FaultScope.Cuts, Usual, Cut(Patterns.Mute))
        {
            Needs = Needs.Network,
        },
        new("cut-deaf", "a node sends to its peers but cannot receive from them", FaultScope.Cuts, Usual, Cut(Patterns.Deaf))
        {
            Needs = Needs.Network,
        },
        new("cut-clients", "clients cannot reach one node", FaultScope.Loose, Usual, Cut(Patterns.ClientsOnly)) { Needs = Needs.Network },
        new("reset-one", "the peer connections of a node are reset", FaultScope.Cuts, Usual, (bed, random) =>
            new Partition(bed, random, Networks.Cut.Reset, Patterns.Single)
        )
        {
            Needs = Needs.Network,
        },
        new("flapping", "a node is repeatedly isolated and reconnected", FaultScope.Cuts, Long, (bed, random) =>
            new Flapping(bed, random, Networks.Cut.Drop)
        )
        {
            Needs = Needs.Network,
        },
        new("flapping-resets", "a node is repeatedly isolated by connection resets", FaultScope.Cuts, Long, (bed, random) =>
            new Flapping(bed, random, Networks.Cut.Reset)
        )
        {
            Needs = Needs.Network,
        },
        new("link-narrow", "outbound traffic of a node limited to 400 kbit/s", FaultScope.Bandwidth, Usual, (bed, random) =>
            new SlowLink(bed, random)
        )
        {
            Needs = Needs.Network | Needs.Rates,
        },
        new("link-slow", "20 to 400 ms delay each way between a node and the others", FaultScope.Roads, Usual, (bed, random) =>
            new ProxiedLink(bed, random, draw => new LinkBehavior { Delay = TimeSpan.FromMilliseconds(draw.Next(20, 400)) })
        )
        {
            Needs = Needs.Network,
        },
        new("link-stalls", "the connections of a node stall briefly without closing", FaultScope.Roads, Long, (bed, random) =>
            new ProxiedLink(bed, random, _ => new LinkBehavior { IsStalled = true }, TimeSpan.FromSeconds(1.5))
        )
        {
            Needs = Needs.Network,
        },
        new(
            "link-duplicates",
            "responses are lost and connections are reset, so requests are retried",
            FaultScope.Roads,
            Long,
            (bed, random) =>
                new ProxiedLink(
                    bed,
                    random,
                    _ => new LinkBehavior { LoseRepliesAndReset = TimeSpan.FromMilliseconds(150) },
                    TimeSpan.FromSeconds(1.5)
                )
        )
        {
            Needs = Needs.Network,
        },
        new("clock-jump", "the wall clock of a node jumps by minutes", FaultScope.Clocks, Usual, (bed, random) =>
            new ClockFault(bed, random, isDrift: false)
        )
        {
            Needs = Needs.Clock,
        },
        // Lasts longer than maintenance.interval, so that retention runs.
        new("clock-expiry", "the wall clock of a node jumps past the retention time", FaultScope.Clocks, Long, (bed, random) =>
            new ClockFault(bed, random, isDrift: false, TimeSpan.FromDays(30))
        )
        {
            Needs = Needs.Clock,
        },
        new("clock-drift", "the wall clock of a node runs at a third or three times the speed", FaultScope.Clocks, Long, (bed, random) =>
            new ClockFault(bed, random, isDrift: true)
        )
        {
            Needs = Needs.Clock,
        },
        new("starve-cpu", "a node is limited to 5% of a CPU", FaultScope.SomeNodes, Usual, (bed, random) => new StarveCpu(bed, random))
        {
            Needs = Needs.Groups,
        },
        new("starve-memory", "a node's memory limit is just above its usage", FaultScope.SomeNodes, Usual, (bed, random) =>
            new StarveMemory(bed, random)
        )
        {
            Needs = Needs.Groups,
        },
        new("storm-leaders", "continuous partition leader transfers", FaultScope.Loose, Long, (bed, random) =>
            new AdminStorm(bed, random, AdminStorm.Sort.Leaders)
        )
        {
            WorksAttached = true,
        },
        new("storm-controller", "continuous controller transfers", FaultScope.Loose, Long, (bed, random) =>
            new AdminStorm(bed, random, AdminStorm.Sort.Controller)
        )
        {
            WorksAttached = true,
        },
        new("reassign", "continuous replica reassignments between four nodes", FaultScope.Loose, Long, (bed, random) =>
            new AdminStorm(bed, random, AdminStorm.Sort.Replicas)
        )
        {
            Nodes = 4,
            WorksAttached = true,
        },
        new("membership", "a node added, another drained and removed, and the reverse", FaultScope.DamagedNode, (20, 30), (bed, random) =>
            new Membership(bed, random)
        ),
        new("client-kill", "SIGKILL of a client during a send; another process takes over", FaultScope.Clients, Short, (bed, random) =>
            new ClientKill(bed, random)
        )
        {
            WorksAttached = true,
        },
        new(
            "client-pause",
            "SIGSTOP of a client during a send; its producer and consumer resume late",
            FaultScope.Clients,
            (0.3, 15),
            (bed, random) => new ClientPause(bed, random)
        )
        {
            WorksAttached = true,
        },
        Identity("empty-founder", "a node restarts with an empty disk and without peers", (bed, random) => new EmptyFounder(bed, random)),
        Identity("running-copy", "a copy of a running node starts on other ports", (bed, random) =>
            new SecondProcess(bed, random, isCopy: true)
        ),
        Identity("duplicate-id", "an empty node starts with the id of a running node", (bed, random) =>
            new SecondProcess(bed, random, isCopy: false)
        ),
        Identity("removed-node-returns", "a removed node starts with its old data", (bed, random) =>
            new RemovedNodeReturns(bed, random)
        ) with
        {
            Nodes = 4,
        },
        Identity("boot-without-volume", "a node joins once with an empty disk, then its disk returns", (bed, random) =>
            new BootWithoutVolume(bed, random)
        ),
    ];

    public static FaultKind? Find(string name) => All.FirstOrDefault(kind => kind.Name == name);

    private static int Minority(int nodes) => (nodes - 1) / 2;

    private static int Majority(int nodes) => (nodes / 2) + 1;

    private static FaultKind Identity(string name, string title, Func<TestBed, Random, Fault> make) =>
        new(name, title, FaultScope.DamagedNode, Usual, make) { IsIdentity = true };

    private static (CorruptionMethod How, string Name, string Title)[] Methods() =>
        [
            (CorruptionMethod.FlipBits, "flip", "bits flipped in files"),
            (CorruptionMethod.Truncate, "truncate", "truncated files"),
            (CorruptionMethod.Zero, "zero", "zeroed ranges in files"),
            (CorruptionMethod.Swap, "swap", "swapped contents of files"),
            (CorruptionMethod.Delete, "delete", "deleted files"),
        ];

    private static IEnumerable<FaultKind> FullStops() =>
        [
            .. Methods().Select(how => Stop(how.Name, how.Title, StopDamage.Files, how.How)),
            Stop("older", "an older copy of the disk", StopDamage.OlderCopy),
            Stop("hung", "a hung disk", StopDamage.Hang) with
            {
                Needs = Needs.Disk,
            },
        ];

    private static FaultKind Stop(string name, string title, StopDamage damage, CorruptionMethod method = default) =>
        new($"stop-{name}", $"SIGKILL of all nodes, with {title} of one node", FaultScope.AllNodes, Short, (bed, random) =>
            new FullStop(bed, random, damage, method)
        );

    // A running node keeps using a deleted file through its open handle.
    private static IEnumerable<FaultKind> DamageKinds() =>
        from how in Methods()
        from isRunning in new[] { false, true }
        where !isRunning || how.How != CorruptionMethod.Delete
        select new FaultKind(
            $"damage-{how.Name}{(isRunning ? "-running" : "")}",
            $"{how.Title} of one node, {(isRunning ? "while it runs" : "while it is down")}",
            FaultScope.DamagedNode,
            Short,
            (bed, random) => new CorruptionFault(bed, random, how.How, isRunning)
        );

    private static Func<TestBed, Random, Fault> Cut(Func<IReadOnlyList<string>, IEnumerable<DirectedLink>> pattern) =>
        (bed, random) => new Partition(bed, random, Networks.Cut.Drop, pattern);
}
