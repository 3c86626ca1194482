using System.ComponentModel;
using System.Text.Json;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Groups;

/// <summary><c>GET /v1/reliability/stats</c>: group backlogs by topic. Queries the leader of every partition that a group reads.</summary>
internal sealed class ReliabilityEndpoint(RestContext rest, BrokerPorts broker)
{
    public async Task HandleAsync(HttpContext context)
    {
        if (!(await broker.Api.Groups.ListAsync(context.RequestAborted)).TryGet(out IReadOnlyList<GroupSummary>? all, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        SortedDictionary<string, List<GroupReliability>> byTopic = new(StringComparer.Ordinal);
        foreach (GroupSummary summary in all.Where(group => rest.Access.IsVisible(context, ResourceKind.Group, group.Group)))
        {
            // Skip groups that were deleted meanwhile.
            if ((await broker.Api.Groups.DescribeAsync(summary.Group, context.RequestAborted)).TryGet(out GroupDescription? group, out _))
            {
                foreach (
                    IGrouping<string, GroupPartition> topic in group
                        .Partitions.Where(partition => rest.Access.IsVisible(context, ResourceKind.Topic, partition.Topic))
                        .GroupBy(static partition => partition.Topic)
                )
                {
                    int inFlight = topic.Sum(static partition => partition.InFlight);
                    byTopic.TryAdd(topic.Key, []);
                    byTopic[topic.Key]
                        .Add(
                            new GroupReliability
                            {
                                Group = context.ToExternal(group.Group),
                                Ready = topic.Sum(static partition => partition.Lag) - inFlight,
                                InFlight = inFlight,
                            }
                        );
                }
            }
        }

        List<TopicReliability> topics = [];
        foreach ((string topic, List<GroupReliability> readers) in byTopic)
        {
            topics.Add(
                new TopicReliability
                {
                    Topic = context.ToExternal(topic),
                    Ready = readers.Sum(static group => group.Ready),
                    InFlight = readers.Sum(static group => group.InFlight),
                    DeadLetters = await CountAsync(DeadLetterTopic.Of(topic), context.RequestAborted),
                    Groups = readers,
                }
            );
        }

        await JsonReply.SendAsync(context, StatusCodes.Status200OK, new ReliabilityAnswer { Topics = topics }, static (json, in response) =>
            JsonSerializer.Serialize(json, response, GroupJson.Strict.ReliabilityAnswer)
        );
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
}
