namespace GoQueue.Chaos.Networks;

/// <summary>Finds the cores of a cluster: sets of nodes that reach each other in both directions and hold a majority of the voters.</summary>
internal static class Cores
{
    /// <summary>Returns the cores that are not part of a larger core.</summary>
    public static IReadOnlyList<IReadOnlyList<string>> Of(
        IReadOnlyList<string> nodes,
        IReadOnlyList<string> voters,
        IReadOnlyList<DirectedLink> broken
    )
    {
        string[][] cores =
        [
            .. Enumerable
                .Range(1, (1 << nodes.Count) - 1)
                .Select(members => nodes.Where((_, index) => (members & (1 << index)) != 0).ToArray())
                .Where(set => 2 * voters.Count(set.Contains) > voters.Count)
                .Where(set => !broken.Any(link => set.Contains(link.From) && set.Contains(link.To))),
        ];
        return [.. cores.Where(core => !cores.Any(other => other.Length > core.Length && core.All(other.Contains)))];
    }
}
