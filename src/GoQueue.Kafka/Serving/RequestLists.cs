using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Shares;
using GoQueue.Kafka.Topics;

namespace GoQueue.Kafka.Serving;

/// <summary>Bounds the requests in which an entry of a few bytes has a large response or starts a replicated operation.</summary>
internal static class RequestLists
{
    /// <summary>The response lists dozens of configs for each entry, even if the resource does not exist yet.</summary>
    public const int MaxResourcesWithConfigs = 10_000;

    /// <summary>Merges the entries that name the same resource. Clients look up the results by name.</summary>
    public static KafkaRequest WithoutDuplicates(KafkaRequest request) =>
        request switch
        {
            DescribeGroupsRequest all => new DescribeGroupsRequest { Groups = [.. all.Groups.Distinct()], WithRights = all.WithRights },
            ConsumerGroupDescribeRequest all => new ConsumerGroupDescribeRequest
            {
                Groups = [.. all.Groups.Distinct()],
                WithRights = all.WithRights,
            },
            ShareGroupDescribeRequest all => new ShareGroupDescribeRequest
            {
                Groups = [.. all.Groups.Distinct()],
                WithRights = all.WithRights,
            },
            DescribeConfigsRequest all => new DescribeConfigsRequest
            {
                Resources =
                [
                    .. all.Resources.GroupBy(
                        static one => (one.Kind, one.Name),
                        static (_, same) =>
                            same.First() with
                            {
                                Keys = Union(same, static one => one.Keys is [] ? null : one.Keys)?.Distinct().ToArray(),
                            }
                    ),
                ],
                WithPlaces = all.WithPlaces,
                WithDocumentation = all.WithDocumentation,
            },
            OffsetFetchRequest all => new OffsetFetchRequest
            {
                Group = all.Group,
                Topics = Merge(all.Topics),
                Groups =
                [
                    .. all.Groups.GroupBy(
                        static one => one.Name,
                        static (_, same) => same.First() with { Topics = Merge(Union(same, static one => one.Topics)) }
                    ),
                ],
                IsStable = all.IsStable,
            },
            DescribeShareGroupOffsetsRequest all => new DescribeShareGroupOffsetsRequest
            {
                Groups =
                [
                    .. all.Groups.GroupBy(
                        static one => one.Name,
                        static (_, same) => same.First() with { Topics = Union(same, static one => one.Topics)?.ToArray() }
                    ),
                ],
            },
            DeleteGroupsRequest all => new DeleteGroupsRequest { Groups = [.. all.Groups.Distinct()] },
            DeleteRecordsRequest all => new DeleteRecordsRequest { Topics = MergeDeletions(all.Topics), TimeoutMillis = all.TimeoutMillis },
            OffsetForLeaderEpochRequest all => new OffsetForLeaderEpochRequest
            {
                Follower = all.Follower,
                Topics = MergeEpochs(all.Topics),
            },
            AlterShareGroupOffsetsRequest all => new AlterShareGroupOffsetsRequest { Group = all.Group, Topics = MergeResets(all.Topics) },
            DeleteShareGroupOffsetsRequest all => new DeleteShareGroupOffsetsRequest
            {
                Group = all.Group,
                Topics = [.. all.Topics.DistinctBy(static one => one.Name)],
            },
            _ => request,
        };

    /// <summary>Returns why the request is rejected, or null.</summary>
    public static string? CheckLimits(KafkaRequest request) =>
        request
            is DescribeConfigsRequest { Resources.Length: > MaxResourcesWithConfigs }
                or CreateTopicsRequest { Topics.Length: > MaxResourcesWithConfigs }
            ? $"a DescribeConfigs or CreateTopics request exceeds the limit of {MaxResourcesWithConfigs} resources"
            : null;

    private static OffsetFetchRequest.Topic[]? Merge(IEnumerable<OffsetFetchRequest.Topic>? topics) =>
        topics
            ?.GroupBy(
                static one => one.Name,
                static (_, same) => same.First() with { Partitions = [.. same.SelectMany(static one => one.Partitions).Distinct()] }
            )
            .ToArray();

    private static DeleteRecordsRequest.Topic[] MergeDeletions(DeleteRecordsRequest.Topic[] topics) =>
        [
            .. topics.GroupBy(
                static one => one.Name,
                static (_, same) =>
                    same.First() with
                    {
                        Partitions = LastOfEach(same.SelectMany(static one => one.Partitions), static one => one.Index),
                    }
            ),
        ];

    private static AlterShareGroupOffsetsRequest.Topic[] MergeResets(AlterShareGroupOffsetsRequest.Topic[] topics) =>
        [
            .. topics.GroupBy(
                static one => one.Name,
                static (_, same) =>
                    same.First() with
                    {
                        Partitions = LastOfEach(same.SelectMany(static one => one.Partitions), static one => one.Index),
                    }
            ),
        ];

    private static OffsetForLeaderEpochRequest.Topic[] MergeEpochs(OffsetForLeaderEpochRequest.Topic[] topics) =>
        [
            .. topics.GroupBy(
                static one => one.Name,
                static (_, same) => same.First() with { Partitions = [.. same.SelectMany(static one => one.Partitions).Distinct()] }
            ),
        ];

    private static TEntry[] LastOfEach<TEntry>(IEnumerable<TEntry> entries, Func<TEntry, int> partitionOf) =>
        [.. entries.GroupBy(partitionOf).Select(static same => same.Last())];

    /// <summary>A null list selects everything, and so does a union that includes one.</summary>
    private static IEnumerable<TItem>? Union<TEntry, TItem>(IEnumerable<TEntry> entries, Func<TEntry, TItem[]?> itemsOf) =>
        entries.Any(entry => itemsOf(entry) is null) ? null : entries.SelectMany(entry => itemsOf(entry)!);
}
