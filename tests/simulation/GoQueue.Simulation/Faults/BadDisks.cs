using GoQueue.Metadata;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Faults;

/// <summary>
/// Brings one bad disk upon a sound cluster of three nodes. Consecutive seeds cover each fault with each order of return.
/// </summary>
internal sealed class BadDisks(SimulationLoop loop, IReadOnlyList<SimulatedHost> hosts, ClientWorld world)
{
    private static readonly int[][] Orders =
    [
        [0, 1, 2],
        [0, 2, 1],
        [1, 0, 2],
        [1, 2, 0],
        [2, 0, 1],
        [2, 1, 0],
    ];

    private static readonly TimeSpan FailoverBound = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RepairBound = TimeSpan.FromSeconds(60);

    private readonly SeededStream random = new(loop.Seed, "bad-disks");

    private MetadataImage Newest =>
        hosts.Select(static host => (host.Program as ClusterBroker)?.Image ?? MetadataImage.Empty).MaxBy(static image => image.Version)!;

    /// <summary>Runs the fault and the repair. Returns a description.</summary>
    public string Run()
    {
        AwaitSoundCluster();
        Work();
        SimulatedHost victim = random.Pick(hosts);
        string fault = (loop.Seed % 5) switch
        {
            0 => Hang(victim),
            1 => StopAll(victim, older: DiskImage.Of(victim.Disk.Root)),
            _ => StopAll(victim, older: null),
        };
        AwaitSoundCluster();
        SimulationFailure.Unless(Newest.EventCount == 0, "L7", $"one bad disk caused an event: {string.Join("; ", Newest.Events)}");
        return $"{victim.Node}: {fault}; ";
    }

    private string Hang(SimulatedHost victim)
    {
        victim.Process!.Turns.Hold();
        Liveness.Until(
            loop,
            FailoverBound,
            () =>
                Newest
                    .Topics.SelectMany(static topic => topic.Partitions)
                    .All(partition => partition.Leader is not null && !partition.InSync.Contains(victim.Node))
                && hosts.Any(host => host != victim && host.Program is ClusterBroker { Quorum.Status.IsLeader: true }),
            () => $"the other nodes have taken over from the hung disk of {victim.Node}"
        );
        Work();
        if (random.Coin())
        {
            return "hung, then " + StopAll(victim, older: null);
        }

        victim.Process.Turns.Release();
        return "hung";
    }

    private string StopAll(SimulatedHost victim, DiskImage? older)
    {
        Work();
        CrashAll(isStaggered: random.Coin());
        DiskImage image = older ?? DiskImage.Of(victim.Disk.Root);
        string fault = older is null ? image.Damage(random) : "an older copy";
        loop.Trace.Add(loop.Now, "damage", victim.Index, 0, 0, fault);
        image.WriteTo(victim.Disk.Root);
        victim.IsDamaged = true;

        int[] order = Orders[loop.Seed / 5 % (ulong)Orders.Length];
        foreach (int distance in order)
        {
            Pass(1, random.Coin() ? 100 : 6000);
            hosts[(victim.Index + distance) % hosts.Count].Boot();
        }

        return $"{fault}, returns as number {Array.IndexOf(order, 0) + 1}";
    }

    /// <summary>All nodes lose power at once, or stop one after the other, which leaves some of them behind.</summary>
    private void CrashAll(bool isStaggered)
    {
        int first = random.Below(hosts.Count);
        for (int i = 0; i < hosts.Count; i++)
        {
            hosts[(first + i) % hosts.Count].Crash((CrashMode)random.Below(3));
            if (isStaggered)
            {
                Pass(1, 100);
            }
        }
    }

    /// <summary>Runs until the cluster has acknowledged more messages.</summary>
    private void Work()
    {
        long wanted = world.Histories.Sum(static history => history.Acknowledged) + random.Between(20, 200);
        Liveness.Until(
            loop,
            RepairBound,
            () => world.Histories.Sum(static history => history.Acknowledged) >= wanted,
            static () => "messages are acknowledged"
        );
    }

    private void Pass(int minMillis, int maxMillis) =>
        loop.Run(loop.Now + (random.Between(minMillis, maxMillis) * TimeSpan.TicksPerMillisecond), long.MaxValue);

    private void AwaitSoundCluster() =>
        Liveness.Until(
            loop,
            RepairBound,
            () =>
                world.Topics.Count > 0
                && hosts.All(static host => host.HasServed)
                && Newest
                    .Topics.SelectMany(static topic => topic.Partitions)
                    .All(static partition =>
                        partition.Leader is not null
                        && partition.InSync.Count == partition.Replicas.Count
                        && partition.Unverified.Count == 0
                    ),
            static () => "every replica is in sync"
        );
}
