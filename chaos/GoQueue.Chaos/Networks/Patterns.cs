namespace GoQueue.Chaos.Networks;

/// <summary>Network partition patterns. Each returns the directed links to cut for an ordered list of nodes.</summary>
internal static class Patterns
{
    /// <summary>Isolates the first node in both directions.</summary>
    public static IEnumerable<DirectedLink> Single(IReadOnlyList<string> nodes) => nodes.Skip(1).SelectMany(other => Both(nodes[0], other));

    /// <summary>The first node keeps only its links to the next <paramref name="count"/> nodes.</summary>
    public static IEnumerable<DirectedLink> Keeping(IReadOnlyList<string> nodes, int count) =>
        nodes.Skip(1 + count).SelectMany(other => Both(nodes[0], other));

    /// <summary>Cuts a random subset of the first node's directed links, and at least one.</summary>
    public static IEnumerable<DirectedLink> Some(IReadOnlyList<string> nodes, Random random)
    {
        DirectedLink[] links = [.. Single(nodes)];
        random.Shuffle(links);
        return links.Take(random.Next(1, links.Length));
    }

    /// <summary>Separates the first (smaller) half from the second.</summary>
    public static IEnumerable<DirectedLink> Halves(IReadOnlyList<string> nodes) =>
        nodes.Take(nodes.Count / 2).SelectMany(one => nodes.Skip(nodes.Count / 2).SelectMany(other => Both(one, other)));

    /// <summary>Two halves that see each other only through the last node.</summary>
    public static IEnumerable<DirectedLink> Bridge(IReadOnlyList<string> nodes)
    {
        string[] rest = [.. nodes.SkipLast(1)];
        return rest.Take(rest.Length / 2).SelectMany(one => rest.Skip(rest.Length / 2).SelectMany(other => Both(one, other)));
    }

    /// <summary>Each node receives from a different majority: itself and its successors in a ring.</summary>
    public static IEnumerable<DirectedLink> MajorityRing(IReadOnlyList<string> nodes)
    {
        int heard = nodes.Count / 2; // besides itself
        for (int to = 0; to < nodes.Count; to++)
        {
            for (int step = heard + 1; step < nodes.Count; step++)
            {
                yield return new DirectedLink(nodes[(to + step) % nodes.Count], nodes[to]);
            }
        }
    }

    /// <summary>Cuts the first node's outbound links.</summary>
    public static IEnumerable<DirectedLink> Mute(IReadOnlyList<string> nodes) =>
        nodes.Skip(1).Select(other => new DirectedLink(nodes[0], other));

    /// <summary>Cuts the first node's inbound links.</summary>
    public static IEnumerable<DirectedLink> Deaf(IReadOnlyList<string> nodes) =>
        nodes.Skip(1).Select(other => new DirectedLink(other, nodes[0]));

    /// <summary>One link, one way.</summary>
    public static IEnumerable<DirectedLink> OneWay(IReadOnlyList<string> nodes) => [new DirectedLink(nodes[0], nodes[1])];

    /// <summary>Separates the clients from the first node. Peer links stay up.</summary>
    public static IEnumerable<DirectedLink> ClientsOnly(IReadOnlyList<string> nodes) => Both(DirectedLink.Clients, nodes[0]);

    private static IEnumerable<DirectedLink> Both(string one, string other) => [new DirectedLink(one, other), new DirectedLink(other, one)];
}
