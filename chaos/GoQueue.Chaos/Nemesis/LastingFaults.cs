using GoQueue.Chaos.Machine;
using GoQueue.Chaos.Networks;

namespace GoQueue.Chaos.Nemesis;

/// <summary>The table of faults that stay until the end of their trial. They take no part in pairs and mixtures.</summary>
internal static class LastingFaults
{
    /// <summary>Selects all of them in <c>--faults</c>.</summary>
    public const string Selector = "lasting";

    /// <summary>The cluster has 15 s to adapt, and every probe starts an attempt in the remaining time.</summary>
    private const double MinSeconds = 25;

    public static IReadOnlyList<FaultKind> All { get; } =
    [
        OfNode("kill-one", "a node stays down"),
        OfNode("pause-one", "a node stays frozen"),
        OfNode("disk-hung", "the disk of a node stays hung"),
        OfNode("disk-full", "the disk of a node stays full"),
        OfNode("disk-slow", "the disk of a node stays limited to 8 KiB/s", static (bed, random) => new SlowDisk(bed, random, 8)),
        OfNode(
            "link-slow",
            "the links of a node keep a round trip of 200 ms",
            static (bed, random) => new ProxiedLink(bed, random, static _ => new LinkBehavior { Delay = TimeSpan.FromMilliseconds(100) }),
            isTolerated: true
        ),
        OfNode("flapping", "a node keeps losing and regaining its links"),
        OfLinks("cut-one", "a node stays isolated", Victim.Any, static (nodes, _) => Patterns.Single(nodes)),
        OfLinks("cut-mute", "a node cannot send to its peers", Victim.Any, static (nodes, _) => Patterns.Mute(nodes)),
        OfLinks("cut-deaf", "a node cannot receive from its peers", Victim.Any, static (nodes, _) => Patterns.Deaf(nodes)),
        OfLinks("cut-one-way", "one link of the controller stays cut in one direction", Victim.Any, static (nodes, _) =>
            Patterns.OneWay(nodes)
        ),
        OfLinks("cut-some", "a random subset of a node's links stays cut", Victim.Any, Patterns.Some),
        OfLinks("cut-leader", "a partition leader reaches only the controller", Victim.Leader, static (nodes, _) =>
            Patterns.Keeping(nodes, 1)
        ),
        OfLinks("cut-controller", "the controller keeps only one link", Victim.Controller, static (nodes, _) => Patterns.Keeping(nodes, 1)),
        OfLinks("cut-two", "the controller loses two of its links", Victim.Controller, static (nodes, _) =>
            Patterns.Keeping(nodes, nodes.Count - 3)
        ) with
        {
            Nodes = 5,
        },
        OfLinks("cut-bridge", "two halves stay connected only through one node", Victim.Any, static (nodes, _) => Patterns.Bridge(nodes)),
    ];

    /// <summary>Makes a fault of the catalogue last. Its node is in no core.</summary>
    /// <param name="make">Replaces the catalogue's fault with one of another strength.</param>
    /// <param name="isTolerated">See <see cref="LastingFault.IsTolerated"/>.</param>
    private static FaultKind OfNode(string name, string title, Func<TestBed, Random, Fault>? make = null, bool isTolerated = false)
    {
        FaultKind brief = Catalogue.Find(name)!;
        make ??= brief.Make;
        return Kind(name, title, brief.Needs, (bed, random) =>
            new LastingFault(bed, random, Victim.Any, Patterns.Single, _ => make(bed, random))
            {
                Name = NameOf(name),
                IsTolerated = isTolerated,
            }
        );
    }

    private static FaultKind OfLinks(
        string name,
        string title,
        Victim victim,
        Func<IReadOnlyList<string>, Random, IEnumerable<DirectedLink>> pattern
    ) =>
        Kind(name, title, Needs.Network, (bed, random) =>
            new LastingFault(
                bed,
                random,
                victim,
                nodes => pattern(nodes, random),
                links => new Partition(bed, random, Cut.Drop, _ => links)
            )
            {
                Name = NameOf(name),
            }
        );

    private static FaultKind Kind(string name, string title, Needs needs, Func<TestBed, Random, Fault> make) =>
        new(NameOf(name), title, FaultScope.AllNodes, (MinSeconds, MinSeconds), make) { Needs = needs, IsLasting = true };

    private static string NameOf(string name) => $"{Selector}-{name}";
}
