using System.ComponentModel;
using System.Text.Json;
using GoQueue.Broker.Delayed;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Delayed;

/// <summary><c>GET /v1/delay/stats</c>: delayed messages by topic. Asks the leaders of all partitions.</summary>
internal sealed class DelayStatsEndpoint(RestContext rest, BrokerPorts broker)
{
    private static readonly string[] Known = ["topic"];

    public async Task HandleAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, Known);
        TopicImage? only = null;
        if (
            query.Error is { } wrong
            || (
                query.Text("topic") is { } name
                && !(
                    rest.Access.Authorize(context, AccessActions.Describe, ResourceKind.Topic, name) is { } denied
                        ? denied
                        : rest.Topics.Describe(name)
                ).TryGet(out only, out wrong)
            )
        )
        {
            await Problem.WriteAsync(context, wrong);
            return;
        }

        TopicImage[] asked = only is null
            ?
            [
                .. rest
                    .Topics.List()
                    .Where(topic => rest.Access.Decide(context.Caller(), AccessActions.Describe, ResourceKind.Topic, topic.Name).IsAllowed),
            ]
            : [only];
        if (
            !(await asked.QueryAllAsync(broker.Api.Delayed.DescribeAsync, context.RequestAborted)).TryGet(
                out (TopicImage Topic, DelayStats Figures)[]? all,
                out Error error
            )
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        List<TopicDelays> topics = [];
        foreach ((TopicImage topic, DelayStats stats) in all)
        {
            if (only is not null)
            {
                PartialResults.RequireAny(topic, stats.Unavailable);
            }

            if (only is not null || stats.Pending + stats.Delivered > 0)
            {
                topics.Add(TopicDelays.Of(context.ToExternal(topic.Name), stats));
            }
        }

        DelayStatsAnswer body = new()
        {
            Topics = topics,
            Unavailable = UnavailablePartition.ListOf(
                context,
                all.SelectMany(static one => one.Figures.Unavailable.Select(missing => (one.Topic.Name, missing.Partition)))
            ),
        };
        await JsonReply.SendAsync(context, StatusCodes.Status200OK, body, static (json, in response) =>
            JsonSerializer.Serialize(json, response, DelayedJson.Strict.DelayStatsAnswer)
        );
    }
}

/// <summary>The response of GET /v1/delay/stats.</summary>
internal sealed record DelayStatsAnswer
{
    [Description("Topics that have or had delayed messages.")]
    public required IReadOnlyList<TopicDelays> Topics { get; init; }

    [Description(UnavailablePartition.ListDescription)]
    public IReadOnlyList<UnavailablePartition>? Unavailable { get; init; }
}

/// <summary>Delayed messages of a topic.</summary>
internal sealed record TopicDelays
{
    public required string Topic { get; init; }

    [Description("Pending messages.")]
    public required long Pending { get; init; }

    [Description("Total messages delivered.")]
    public required long Delivered { get; init; }

    [Description("Delivery lateness, measured since the current partition leaders took over.")]
    public required DelayLateness Lateness { get; init; }

    public static TopicDelays Of(string topic, DelayStats stats) =>
        new()
        {
            Topic = topic,
            Pending = stats.Pending,
            Delivered = stats.Delivered,
            Lateness = new DelayLateness
            {
                P50Ms = stats.P50Millis,
                P99Ms = stats.P99Millis,
                MaxMs = stats.MaxMillis,
            },
        };
}

/// <summary>The time from when messages were due until they were appended for delivery.</summary>
internal sealed record DelayLateness
{
    [Description("Median lateness. Like p99Ms, it is overestimated by at most one eighth.")]
    public required long P50Ms { get; init; }

    public required long P99Ms { get; init; }

    public required long MaxMs { get; init; }
}
