using GoQueue.Chaos.Nemesis;

namespace GoQueue.Chaos.Machine;

/// <summary>The machine capabilities that a fault requires.</summary>
[Flags]
internal enum Needs
{
    /// <summary>Only process signals, which are always available.</summary>
    Nothing = 0,

    /// <summary>A network namespace per node, partitioned with nftables.</summary>
    Network = 1,

    /// <summary>Bandwidth bounds on links (tc).</summary>
    Rates = 2,

    /// <summary>A file system of its own for each node.</summary>
    Disk = 4,

    /// <summary>Control groups.</summary>
    Groups = 8,

    /// <summary>A C compiler, for the library that fakes a node's wall clock.</summary>
    Clock = 16,
}

/// <summary>The fault-injection capabilities of this machine.</summary>
/// <param name="Obstacles">The reason and remedy for each missing capability.</param>
internal sealed record MachineCapabilities(IReadOnlyDictionary<Needs, string> Obstacles)
{
    /// <summary>Nothing but signals: what a run on loopback has.</summary>
    public static MachineCapabilities Plain(string reason) =>
        new(
            new SortedDictionary<Needs, string>
            {
                [Needs.Network] = reason,
                [Needs.Rates] = reason,
                [Needs.Disk] = reason,
                [Needs.Groups] = reason,
                [Needs.Clock] = reason,
            }
        );

    public static async Task<MachineCapabilities> OfThisMachineAsync()
    {
        SortedDictionary<Needs, string> obstacles = [];
        if (!NativeMethods.IsRoot)
        {
            foreach (Needs need in new[] { Needs.Network, Needs.Rates, Needs.Disk, Needs.Groups })
            {
                obstacles.Add(need, "needs root (sudo)");
            }
        }
        else
        {
            await ProbeAsync(
                obstacles,
                Needs.Network,
                ("ip", "-V", "install iproute2"),
                ("nft", "--version", "install nftables"),
                ("ss", "-V", "install iproute2"),
                ("nsenter", "--version", "install util-linux")
            );
            if (!obstacles.ContainsKey(Needs.Network) && await NamespaceObstacleAsync() is { } refused)
            {
                obstacles.Add(Needs.Network, refused);
            }

            await ProbeAsync(obstacles, Needs.Rates, ("tc", "-V", "install iproute2"));
            await ProbeAsync(
                obstacles,
                Needs.Disk,
                ("losetup", "--version", "install util-linux"),
                ("mkfs.ext4", "-V", "install e2fsprogs"),
                ("mount", "--version", "install util-linux")
            );
            if (!obstacles.ContainsKey(Needs.Disk) && !File.Exists("/dev/loop-control"))
            {
                obstacles.Add(Needs.Disk, "the kernel offers no loop devices (modprobe loop)");
            }

            if (ControlGroup.Obstacle() is { } obstacle)
            {
                obstacles.Add(Needs.Groups, obstacle);
            }
        }

        await ProbeAsync(obstacles, Needs.Clock, (WallClock.Compiler, "--version", "install gcc"));
        return new MachineCapabilities(obstacles);
    }

    public bool Has(Needs needs) => Obstacles.Keys.All(missing => (needs & missing) == 0);

    /// <summary>Why these needs cannot be met; null when they can.</summary>
    public string? Obstacle(Needs needs) =>
        Obstacles.Where(missing => (needs & missing.Key) != 0).Select(missing => missing.Value).FirstOrDefault();

    private static async Task ProbeAsync(
        SortedDictionary<Needs, string> obstacles,
        Needs need,
        params (string Program, string Argument, string Remedy)[] programs
    )
    {
        foreach ((string program, string argument, string remedy) in programs)
        {
            if ((await Tool.TryAsync(program, argument)).Code == -1)
            {
                obstacles.TryAdd(need, $"{program} is not installed ({remedy})");
            }
        }
    }

    /// <summary>Checks that network namespaces work. In an unprivileged container, root is not enough.</summary>
    private static async Task<string?> NamespaceObstacleAsync()
    {
        string probe = new RunName(Environment.ProcessId).Namespace("probe");
        ToolResult made = await Tool.TryAsync("ip", "netns", "add", probe);
        if (!made.IsOk)
        {
            return $"cannot create network namespaces: {made.Errors.Trim()}";
        }

        ToolResult filtered = await Tool.TryAsync("ip", "netns", "exec", probe, "nft", "add", "table", "inet", "probe");
        await Tool.TryAsync("ip", "netns", "delete", probe);
        return filtered.IsOk ? null : $"nftables does not work here: {filtered.Errors.Trim()}";
    }
}
