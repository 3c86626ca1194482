using System.Text.Json;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>
/// <c>/v1/dead-letters</c>: lists dead-lettered messages by topic and reason. Redriven messages are excluded, because the group named after
/// the dead-letter topic has acknowledged them. In an SQS dead-letter queue, the group of that queue does so.
/// </summary>
internal sealed class DeadLetterEndpoints(RestContext rest, BrokerPorts broker)
{
    private const int MaxTopics = 500;
    private const int MaxReasons = 200;

    /// <summary>The number of topics queried concurrently.</summary>
    private const int MaxConcurrency = 16;

    private static readonly string[] ReasonParameters = ["budgetMs", "similar"];

    public async Task ListAsync(HttpContext context)
    {
        HashSet<string> queues = FindSqsQueues(context);
        TopicImage[] all =
        [
            .. rest
                .Topics.List()
                .Where(topic =>
                    (DeadLetterTopic.IsDeadLetterTopic(topic.Name) || queues.Contains(topic.Name))
                    && rest.Access.IsVisible(context, ResourceKind.Topic, topic.Name)
                )
                .Take(MaxTopics),
        ];
        LetterTopic?[] topics = new LetterTopic?[all.Length];
        await Parallel.ForAsync(
            0,
            all.Length,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = context.RequestAborted },
            async (i, token) =>
            {
                if (
                    (await broker.Api.Groups.DescribeAsync(GroupOf(all[i]), all[i].Name, token)).TryGet(
                        out IReadOnlyList<GroupPartition>? places,
                        out _
                    )
                )
                {
                    long oldest = places.Max(static place => place.LagMillis);
                    topics[i] = new LetterTopic
                    {
                        Topic = context.ToExternal(all[i].Name),
                        SqsQueue = queues.Contains(all[i].Name) ? true : null,
                        Letters = places.Sum(static place => place.Lag),
                        OldestMs = oldest == 0 ? null : rest.Now.Value - oldest,
                        UnavailablePartitions = places.Count(static place => place.Error.Code != ErrorCode.None) is > 0 and int count
                            ? count
                            : null,
                    };
                }
            }
        );
        await RespondAsync(
            context,
            new LetterListAnswer { Topics = [.. topics.OfType<LetterTopic>()] },
            DeadLetterJson.Strict.LetterListAnswer
        );
    }

    /// <summary>Groups the pending dead-lettered messages by reason, within a time budget.</summary>
    public async Task ReasonsAsync(HttpContext context)
    {
        QueryReader query = new(context.Request.Query, ReasonParameters);
        TimeSpan budget = TimeSpan.FromMilliseconds(query.Number("budgetMs", 3000, 10, 10_000));
        bool bySimilarity = query.Flag("similar");
        if (query.Error is { } problem || !rest.TopicOf(context).TryGet(out TopicImage? topic, out problem))
        {
            await Problem.WriteAsync(context, problem);
            return;
        }

        if (!DeadLetterTopic.IsDeadLetterTopic(topic.Name) && !FindSqsQueues(context).Contains(topic.Name))
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, DeadLetterTopic.ExplainOther(broker.Image, topic.Name));
            return;
        }

        Dictionary<(string Reason, string Group, string? Source), LetterReason> reasons = [];
        DeadLetterScan scan = new(rest.Partitions, broker.Api.Groups, rest.Time) { SkipsUnavailable = true };
        if (
            !(
                await scan.ReadAsync(
                    topic,
                    null,
                    budget,
                    (in Record deadLetter, PartitionIndex partition) => Count(deadLetter, partition, bySimilarity, reasons),
                    GroupOf(topic),
                    context.RequestAborted
                )
            ).TryGet(out DeadLettersRead? read, out Error error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        await RespondAsync(
            context,
            new LetterReasonsAnswer
            {
                Topic = context.ToExternal(topic.Name),
                Reasons =
                [
                    .. reasons
                        .Values.OrderByDescending(static reason => reason.Letters)
                        .Select(reason =>
                            reason with
                            {
                                Group = Show(context, ResourceKind.Group, reason.Group),
                                Source = reason.Source is { } source ? Show(context, ResourceKind.Topic, source) : null,
                            }
                        ),
                ],
                Ends = read.Ends,
                Left = read.Unread,
                Unavailable = UnavailablePartition.ListOf(context, read.Unavailable.Select(one => (topic.Name, one))),
            },
            DeadLetterJson.Strict.LetterReasonsAnswer
        );
    }

    private static string GroupOf(TopicImage topic) =>
        DeadLetterTopic.IsDeadLetterTopic(topic.Name) ? topic.Name : QueueSettings.GroupOf(topic.Name);

    /// <summary>Returns the SQS dead-letter queues whose message counts the caller may see.</summary>
    private HashSet<string> FindSqsQueues(HttpContext context) =>
        [
            .. broker
                .Image.Groups.SelectMany(DeadLetterTopic.NamedBy)
                .Where(topic =>
                    QueueSettings.FindGroup(broker.Image, topic) is { } group
                    && rest.Access.IsVisible(context, ResourceKind.Group, group.Name)
                    && !rest.Access.HidesLag(context.Caller(), group.Name, topic)
                ),
        ];

    /// <summary>As in a trace, a reader needs no permission on the group, so only a deny ACL hides a name.</summary>
    private string Show(HttpContext context, ResourceKind kind, string name)
    {
        string shown = context.ToExternal(name);
        return shown.Length > 0 && rest.Access.IsHiddenByDenyRule(context.Caller(), kind, rest.Access.ToInternal(context, shown))
            ? "(hidden)"
            : shown;
    }

    private static void Count(
        in Record deadLetter,
        PartitionIndex partition,
        bool bySimilarity,
        Dictionary<(string, string, string?), LetterReason> reasons
    )
    {
        DeadLetterHeaders said = DeadLetterHeaders.Of(deadLetter);
        string text = DeadLetterScan.Shorten(said.Reason);
        (string, string, string?) key = (bySimilarity ? ReasonPattern.Of(text) : text, said.Group, said.Source);
        if (!reasons.TryGetValue(key, out LetterReason? reason))
        {
            // Merge the reasons beyond the limit, such as texts that differ only in a number.
            key = reasons.Count < MaxReasons ? key : (string.Empty, string.Empty, null);
            reason = reasons.GetValueOrDefault(key)
                ?? new LetterReason
                {
                    Reason = reasons.Count < MaxReasons ? text : string.Empty,
                    Pattern = bySimilarity ? key.Item1 : null,
                    Group = key.Item2,
                    Source = key.Item3,
                    FirstMs = deadLetter.Timestamp.Value,
                    Example = new LetterPlace { Partition = partition.Value, Offset = deadLetter.Offset.Value },
                };
        }

        reasons[key] = reason with
        {
            Letters = reason.Letters + 1,
            LastMs = Math.Max(reason.LastMs, deadLetter.Timestamp.Value),
            FirstMs = Math.Min(reason.FirstMs, deadLetter.Timestamp.Value),
        };
    }

    private static Task RespondAsync<T>(HttpContext context, T answer, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
    {
        context.Response.Headers.CacheControl = "no-store";
        return JsonReply.SendAsync(context, StatusCodes.Status200OK, (answer, type), static (json, in given) =>
            JsonSerializer.Serialize(json, given.answer, given.type)
        );
    }
}
