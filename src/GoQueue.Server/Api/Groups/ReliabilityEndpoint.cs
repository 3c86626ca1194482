using System.ComponentModel;
using System.Text.Json;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Groups;

/// <summary><c>GET /v1/reliability/stats</c>: group backlogs by topic. Queries each node once.</summary>
internal sealed class ReliabilityEndpoint(RestContext rest, BrokerPorts broker)
{
    private const int ConcurrentCounts = 32;

    public async Task HandleAsync(HttpContext context)
    {
        // Unknown query parameters are ignored for backward compatibility.
        QueryReader query = new(context.Request.Query, ["topic", .. context.Request.Query.Keys]);
        string? name = query.Text("topic");
        TopicImage? only = null;
        if (query.Error is { } error || (name is not null && !Find(context, name).TryGet(out only, out error)))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        SortedDictionary<string, List<GroupReliability>> byTopic = new(StringComparer.Ordinal);
        foreach (
            (string group, string topic, long lag, long inFlight, int unavailable) in await BacklogsAsync(only, context.RequestAborted)
        )
        {
            if (
                rest.Access.IsVisible(context, ResourceKind.Group, group)
                && rest.Access.IsVisible(context, ResourceKind.Topic, topic)
                && !rest.Access.HidesLag(context.Caller(), group, topic)
            )
            {
                byTopic.TryAdd(topic, []);
                byTopic[topic]
                    .Add(
                        new GroupReliability
                        {
                            Group = context.ToExternal(group),
                            Ready = Math.Max(0, lag - inFlight),
                            InFlight = inFlight,
                            UnavailablePartitions = unavailable > 0 ? unavailable : null,
                        }
                    );
            }
        }

        List<TopicReliability> topics = [];
        foreach (string[] some in byTopic.Keys.Chunk(ConcurrentCounts))
        {
            topics.AddRange(await Task.WhenAll(some.Select(topic => DescribeAsync(context, topic, byTopic[topic]))));
        }

        await JsonReply.SendAsync(context, StatusCodes.Status200OK, new ReliabilityAnswer { Topics = topics }, static (json, in response) =>
            JsonSerializer.Serialize(json, response, GroupJson.Strict.ReliabilityAnswer)
        );
    }

    private async Task<TopicReliability> DescribeAsync(HttpContext context, string topic, List<GroupReliability> readers) =>
        new()
        {
            Topic = context.ToExternal(topic),
            Ready = readers.Sum(static group => group.Ready),
            InFlight = readers.Sum(static group => group.InFlight),
            Groups = readers,
            DeadLetters = await CountAsync(DeadLetterTopic.Of(topic), context.RequestAborted),
        };

    private Result<TopicImage> Find(HttpContext context, string topic) =>
        rest.Access.Authorize(context, AccessActions.Describe, ResourceKind.Topic, topic) is { } denied
            ? denied
            : rest.Topics.Describe(topic);

    private async Task<List<(string Group, string Topic, long Lag, long InFlight, int Unavailable)>> BacklogsAsync(
        TopicImage? only,
        CancellationToken cancellationToken
    )
    {
        if (broker.Image.Level >= FeatureLevel.NodeStatistics)
        {
            ClusterStatistics cluster = await broker.Api.Monitoring.MeasureAsync(only?.Id, cancellationToken);
            return
            [
                .. cluster.Groups.SelectMany(static one =>
                    one.Topics.Select(topic => (one.Group.Name, topic.Topic.Name, topic.Lag, topic.InFlight, topic.UnavailablePartitions))
                ),
            ];
        }

        // Nodes of older releases send no monitoring reports, so each group is described separately.
        List<(string, string, long, long, int)> backlogs = [];
        foreach (string name in broker.Image.Groups.Select(static group => group.Name))
        {
            if ((await broker.Api.Groups.DescribeAsync(name, cancellationToken)).TryGet(out GroupDescription? group, out _))
            {
                backlogs.AddRange(
                    group
                        .Partitions.Where(partition => only is null || partition.Topic == only.Name)
                        .GroupBy(static partition => partition.Topic)
                        .Select(topic =>
                            (
                                name,
                                topic.Key,
                                topic.Sum(static one => one.Lag),
                                topic.Sum(static one => (long)one.InFlight),
                                topic.Count(static one => one.Error.Code != ErrorCode.None)
                            )
                        )
                );
            }
        }

        return backlogs;
    }

    /// <summary>Counts dead-lettered messages that were not redriven. Unreachable partitions are not counted.</summary>
    private async Task<long> CountAsync(string letters, CancellationToken cancellationToken) =>
        (await broker.Api.Groups.DescribeAsync(letters, letters, cancellationToken)).TryGet(
            out IReadOnlyList<GroupPartition>? places,
            out _
        )
            ? places.Sum(static place => place.Lag)
            : 0;
}

/// <summary>The response of GET /v1/reliability/stats.</summary>
internal sealed record ReliabilityAnswer
{
    public required IReadOnlyList<TopicReliability> Topics { get; init; }
}

/// <summary>The ready, in-flight and dead-lettered message counts of a topic.</summary>
internal sealed record TopicReliability
{
    public required string Topic { get; init; }

    [Description("Messages waiting for delivery, summed over all groups.")]
    public required long Ready { get; init; }

    [Description("Messages that are leased.")]
    public required long InFlight { get; init; }

    [Description("Dead-lettered messages that have not been redriven.")]
    public required long DeadLetters { get; init; }

    public required IReadOnlyList<GroupReliability> Groups { get; init; }
}

/// <summary>The ready and in-flight message counts of a group.</summary>
internal sealed record GroupReliability
{
    public required string Group { get; init; }

    public required long Ready { get; init; }

    public required long InFlight { get; init; }

    [Description("The number of partitions that are not counted because they are unavailable. Absent if there are none.")]
    public int? UnavailablePartitions { get; init; }
}
