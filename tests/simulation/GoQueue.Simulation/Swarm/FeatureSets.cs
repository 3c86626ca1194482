using GoQueue.Simulation.Scenarios;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm;

/// <summary>Chooses the features of a seed.</summary>
internal static class FeatureSets
{
    public static readonly Feature[] Paired = [.. Enum.GetValues<Feature>().Where(static one => one < Feature.Bystander)];

    public static readonly (Feature First, Feature Second, string Reason)[] Excluded =
    [
        (Feature.Exclusive, Feature.Shared, "a group has one type"),
        (Feature.Exclusive, Feature.Durable, "only shared groups have durable leases"),
        (Feature.Exclusive, Feature.JobAction, "only shared groups have job actions"),
        (Feature.Exclusive, Feature.Sqs, "an SQS queue is a shared group"),
        (Feature.Compaction, Feature.Tiering, "a compacted topic cannot be tiered"),
        (Feature.Compaction, Feature.Unique, "a compacted topic has no job history"),
        (Feature.Compaction, Feature.Sqs, "an SQS queue cannot be compacted"),
    ];

    public static readonly (Feature First, Feature Second)[] Pairs =
    [
        .. from first in Paired from second in Paired where first < second && IsPossible([first, second]) select (first, second),
    ];

    /// <summary>Each seed forces one pair, chooses a group type, and adds each other feature with a probability of 1/4.</summary>
    public static SortedSet<Feature> Draw(ulong seed)
    {
        const ulong stride = 101; // a prime, so that a few consecutive seeds already differ in both features
        SeededStream random = new(seed, "features");
        (Feature first, Feature second) = Pairs[seed * stride % (ulong)Pairs.Length];
        SortedSet<Feature> features = [first, second];
        foreach (
            Feature feature in Paired.Where(one => random.Below(one == Feature.Exclusive ? 2 : 4) == 0 && IsPossible([.. features, one]))
        )
        {
            features.Add(feature);
        }

        features.UnionWith(random.Coin() ? [Feature.Bystander] : []);
        features.UnionWith(random.Below(3) > 0 ? [Feature.Faults] : []);
        features.UnionWith(SimulatedUpgrade.IsDrawn(seed) ? [Feature.Upgrade] : []);
        bool mayRelease = !features.Overlaps([Feature.Compaction, Feature.Tiering, Feature.Upgrade]);
        features.UnionWith(mayRelease && new SeededStream(seed, "release").Below(3) == 0 ? [Feature.Release] : []);
        features.UnionWith(features.Contains(Feature.Unique) && new SeededStream(seed, "replace").Coin() ? [Feature.Replace] : []);
        return Complete(features);
    }

    /// <summary>Adds the features that the others need.</summary>
    public static SortedSet<Feature> Complete(IEnumerable<Feature> chosen)
    {
        SortedSet<Feature> features = [.. chosen];
        features.UnionWith(features.Contains(Feature.Exclusive) ? [] : [Feature.Shared]);
        features.UnionWith(features.Contains(Feature.Sqs) ? [Feature.Durable] : []);
        features.UnionWith(features.Contains(Feature.Release) ? [Feature.WorkQueue] : []);
        features.UnionWith(features.Contains(Feature.Replace) ? [Feature.Unique] : []);
        features.UnionWith(features.Contains(Feature.Redrive) ? [Feature.DeadLetter] : []);
        return features;
    }

    /// <summary>Removes features until the run needs each of the remaining ones to fail.</summary>
    public static SortedSet<Feature> Reduce(SortedSet<Feature> features, Func<SortedSet<Feature>, bool> fails) =>
        features
            .Reverse()
            .Select(one => Complete(features.Except([one])))
            .FirstOrDefault(fewer => !fewer.SetEquals(features) && fails(fewer))
            is { } reduced
            ? Reduce(reduced, fails)
            : features;

    private static bool IsPossible(HashSet<Feature> features) =>
        !Array.Exists(Excluded, pair => features.Contains(pair.First) && features.Contains(pair.Second));
}
