using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using GoQueue.Broker.Groups;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Swarm;
using GoQueue.Simulation.Swarm.Ledgers;

namespace GoQueue.Simulation.Tests;

public sealed class SwarmTests
{
    /// <summary>The settings and actions that the swarm does not use, with the reason.</summary>
    private static readonly (string Reason, string Names)[] Exemptions =
    [
        ("replication and fsync have their own scenarios", "FlushMode FlushIntervalMillis MinInSyncReplicas UncleanLeaderElection"),
        ("it only rejects a publish", "MaxMessageBytes SchemaValidation SchemaSubject"),
        ("it only rejects a timestamp", "TimestampDifferenceMillis TimestampBeforeMaxMillis TimestampAfterMaxMillis"),
        ("a run stays below its smallest value, and reaches the same code by age", "RetentionBytes LocalRetentionBytes"),
        ("it only closes segments, which the tiny segments of a run do", "SegmentMillis MaxCompactionLagMillis"),
        ("it changes no delivery", "Tracing KafkaHints HintChanges ExplicitChanges UsesKafkaBounds Below Properties"),
        ("the ledger does not check fairness", "PriorityWeights"),
        ("the scenario cluster checks message ids", "DeduplicationWindowMillis"),
        ("it gives up a guarantee that the ledger checks", "Partitioner DeadLetter ReadUncommitted StartTime ExpiresWhenIdle"),
        ("each poll of the swarm sets the lease", "VisibilityMillis"),
        ("CreateQueue sets it in the runs with SQS", "Queue DeadLetterTopic"),
        ("CreateTopic sets it in the runs with SQS", "SnsTopic"),
        ("only the REST and gRPC handlers of a declaration read it", "DeclaredFields"),
        ("HandleUser sets it on the late group", "IsObserver"),
        ("only the broker sends it, for a TTL", "Settlement.Expire"),
    ];

    [Fact]
    public void Every_setting_and_action_is_in_the_swarm_or_exempt()
    {
        SwarmPlan[] plans = [.. Enumerable.Range(1, 200).Select(static seed => new SwarmPlan((ulong)seed, FeatureSets.Draw((ulong)seed)))];
        string actors = SourceOf("Actors");
        string[] unused =
        [
            .. Unset(TopicSettingsPatch.Nothing, [.. plans.Select(static plan => plan.Topic)]),
            .. Unset(GroupSettings.Empty, [.. plans.Select(static plan => plan.Declare(GroupSettings.Empty, "orders"))]),
            .. from type in new[] { typeof(Settlement), typeof(JobAction) }
            from name in Enum.GetNames(type)
            where !actors.Contains($"{type.Name}.{name}", StringComparison.Ordinal)
            select $"{type.Name}.{name}",
        ];

        Assert.Equal(
            Exemptions.SelectMany(static one => one.Names.Split(' ')).Order(StringComparer.Ordinal),
            unused.Distinct().Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData(typeof(Excuse), "Excuse")]
    [InlineData(typeof(Allowance), "Exception")]
    public void The_page_lists_exactly_what_the_checker_accepts(Type names, string heading)
    {
        string source = SourceOf("Ledgers") + SourceOf("Actors");
        IEnumerable<string> listed = File.ReadLines(PathOf("../../../docs/internals/testing/swarm.md"))
            .SkipWhile(line => !line.StartsWith($"| {heading} |", StringComparison.Ordinal))
            .Skip(2)
            .TakeWhile(static line => line.Length > 0)
            .Select(static line => line.Split('|')[1].Trim());

        Assert.Equal(Enum.GetNames(names), listed);
        Assert.All(Enum.GetNames(names), name => Assert.Contains($"{names.Name}.{name}", source, StringComparison.Ordinal));
    }

    [Fact]
    public void The_ledger_uses_no_code_of_the_broker() =>
        Assert.DoesNotMatch(
            new Regex(
                @"GoQueue\.(?!Simulation\.(World|Swarm\.Ledgers);)|\b(Broker|Core|Metadata|Partitions)\.",
                RegexOptions.ExplicitCapture,
                TimeSpan.FromSeconds(10)
            ),
            SourceOf("Ledgers")
        );

    [Fact]
    public void Consecutive_seeds_draw_every_possible_pair_and_no_other()
    {
        SortedSet<Feature>[] drawn =
        [
            .. Enumerable.Range(1, FeatureSets.Pairs.Length).Select(static seed => FeatureSets.Draw((ulong)seed)),
        ];

        Assert.All(FeatureSets.Pairs, pair => Assert.Contains(drawn, features => features.IsSupersetOf([pair.First, pair.Second])));
        Assert.All(FeatureSets.Excluded, pair =>
            Assert.DoesNotContain(drawn, features => features.IsSupersetOf([pair.First, pair.Second]))
        );
    }

    [Fact]
    public void A_failure_is_reduced_to_the_features_that_it_needs()
    {
        SortedSet<Feature> all = [Feature.Exclusive, Feature.Nack, Feature.DeadLetter, Feature.Redrive, Feature.Split, Feature.Faults];

        Assert.Equal(
            [Feature.Exclusive, Feature.Nack],
            FeatureSets.Reduce(all, static features => features.IsSupersetOf([Feature.Exclusive, Feature.Nack])).ToArray()
        );
    }

    private static IEnumerable<string> Unset<T>(T blank, T[] used) =>
        from property in typeof(T).GetProperties(BindingFlags.Public | BindingFlags.Instance)
        where used.All(one => Equals(property.GetValue(one), property.GetValue(blank)))
        select property.Name;

    private static string SourceOf(string folder) =>
        string.Concat(Directory.GetFiles(PathOf($"../GoQueue.Simulation/Swarm/{folder}")).Select(File.ReadAllText));

    private static string PathOf(string relative, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, relative);
}
