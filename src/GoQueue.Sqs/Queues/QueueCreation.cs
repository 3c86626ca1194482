using GoQueue.Broker.Groups;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>
/// Creates a queue in three metadata changes, of which only the last makes it exist. A concurrent or repeated request continues them.
/// </summary>
/// <remarks>
/// <code>
/// 1. Declare the group without a topic. It records that the queue will own its topic.
/// 2. Create the topic.
/// 3. Add the topic and the attributes to the group.
/// </code>
/// An existing topic is adopted unchanged, with the third step alone. The queue then starts at its end.
/// </remarks>
/// <param name="attributes">Normalized.</param>
internal sealed class QueueCreation(SqsCall call, string name, Dictionary<string, string> attributes, QueueDocument tagged)
{
    private static readonly TimeSpan RivalWait = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly string topic = call.Caller.ToInternal(name);

    private string Group => QueueSettings.GroupOf(topic);

    private long RetentionMillis =>
        AttributeApi.RetentionOf(attributes) ?? AttributeApi.MillisOf(AttributeRules.DefaultOf(AttributeRules.MessageRetentionPeriod));

    private bool OwnsTopic =>
        call.Image.TryGetGroup(Group, out GroupImage? begun) && begun.Settings?.Queue is { } marker && QueueDocument.Of(marker).OwnsTopic;

    private bool RoutesByKey =>
        QueueNames.IsFifo(name)
        && call.Image.Level >= FeatureLevel.PartitionedFifoQueues
        && call.Image.TryGetTopic(topic, out TopicImage? existing)
        && existing.Partitions.Count > 1;

    public async Task RunAsync()
    {
        SqsException.ThrowIfFailed(call.Caller.Authorize(AccessActions.Create, ResourceKind.Topic, topic));
        call.AuthorizeEither(AccessActions.Consume, AccessActions.Alter, ResourceKind.Group, Group);
        RedrivePolicy.Parse(attributes.GetValueOrDefault(AttributeRules.RedrivePolicy, string.Empty))?.Check(call, name);
        SqsException.ThrowIfFailed(Complete(Initial(ownsTopic: false)).Validate(GroupType.Shared));
        if (!call.Image.TryGetTopic(topic, out TopicImage? existing))
        {
            await DeclareAsync(GroupStart.Earliest, stored =>
                call.Image.TryGetTopic(topic, out _) && stored.Queue is not null ? stored : Initial(!call.Image.TryGetTopic(topic, out _))
            );
            await CreateTopicAsync();
        }
        else if (!OwnsTopic)
        {
            CheckAdoption(existing);
        }

        await AgreeOnRetentionAsync();
        await DeclareAsync(GroupStart.Latest, stored =>
            stored.Queue is not null && stored.Topics.Contains(topic)
                ? stored
                : Complete(stored.Queue is null ? Initial(ownsTopic: false) : stored)
        );
    }

    /// <summary>Returns the settings of a group that is not yet, or no longer, a queue.</summary>
    public static GroupSettings Initial(bool ownsTopic) =>
        new()
        {
            Queue = new QueueSettings(0, (QueueDocument.Empty with { OwnsTopic = ownsTopic }).ToJson()),
            VisibilityMillis = AttributeApi.MillisOf(AttributeRules.DefaultOf(AttributeRules.VisibilityTimeout)),
            DurableLeases = true,
        };

    private GroupSettings Complete(GroupSettings begun)
    {
        QueueDocument document = tagged with { OwnsTopic = QueueDocument.Of(begun.Queue!).OwnsTopic, RoutesByKey = RoutesByKey };
        return AttributeApi.Apply(
            call,
            begun with
            {
                Topics = [topic],
                Queue = begun.Queue! with { Document = document.ToJson() },
            },
            attributes
        );
    }

    /// <summary>
    /// A topic with another retention period comes from another request. That request completes the queue with its own attributes,
    /// unless it has failed.
    /// </summary>
    private async Task AgreeOnRetentionAsync()
    {
        long started = call.Listener.Time.GetTimestamp();
        while (
            OwnsTopic
            && call.Find(name) is null
            && call.Image.TryGetTopic(topic, out TopicImage? found)
            && found.Settings.RetentionMillis != RetentionMillis
        )
        {
            if (call.Listener.Time.GetElapsedTime(started) >= RivalWait)
            {
                TopicSettingsPatch own = new() { RetentionMillis = RetentionMillis };
                Result<TopicImage> altered = await call.Broker.Topics.AlterAsync(topic, own, found.Version, CancellationToken.None);
                SqsException.ThrowIfFailed(altered.Error.Code == ErrorCode.PreconditionFailed ? null : altered.Error);
                started = call.Listener.Time.GetTimestamp();
            }

            await Task.Delay(PollInterval, call.Listener.Time, call.Caller.Gone);
        }
    }

    private void CheckAdoption(TopicImage existing)
    {
        call.AuthorizeEither(AccessActions.Consume, AccessActions.Alter, ResourceKind.Topic, topic);
        string? difference =
            AttributeApi.RetentionOf(attributes) is { } retention && retention != existing.Settings.RetentionMillis
                ? "a different retention period"
            : MessageSize.RequiredLimit(existing, attributes) is { } limit ? $"a maxMessageBytes below {limit}"
            : QueueTopics.ConflictsOf(topic, existing.Settings, RoutesByKey ? 1 : existing.Partitions.Count).FirstOrDefault();
        if (difference is not null)
        {
            throw new SqsException(SqsErrorCode.QueueNameExists, $"A topic already exists with the same name and {difference}");
        }
    }

    private async Task DeclareAsync(GroupStart start, Func<GroupSettings, GroupSettings> change)
    {
        DeclareGroupRequest request = new(Group, DeclareMode.CreateOrUpdate, change)
        {
            Type = GroupType.Shared,
            Start = start,
            Order = QueueNames.IsFifo(name) ? GroupOrder.Key : GroupOrder.None,
            Authorize = static (group, _) =>
                new(
                    group is { Version: > 0, Settings.Queue: null }
                        ? new Error(
                            ErrorCode.GroupAlreadyExists,
                            $"The group {group.Name} is already declared, and does not belong to a queue."
                        )
                        : (Error?)null
                ),
        };
        SqsException.ValueOf(await call.Broker.GroupAdmin.DeclareAsync(request, CancellationToken.None));
    }

    /// <summary>One partition keeps the order close to that of the sends, and is much faster than the HTTP requests in front of it.</summary>
    private async Task CreateTopicAsync()
    {
        TopicSettingsPatch settings = new()
        {
            RetentionMillis = RetentionMillis,
            RetentionBytes = -1,
            CleanupPolicy = CleanupPolicy.Delete,
            FlushMode = TopicFlushMode.Flush,
            DeadLetter = true,
            MaxMessageBytes = MessageSize.TopicLimit,
            TimestampType = TimestampType.Append,
            DeduplicationWindowMillis = QueueTopics.DeduplicationMillis,
        };
        CreateTopic request = new(topic, 1, settings) { Creator = call.Caller.Creator };
        Error error = (await call.Broker.Topics.CreateAsync(request, CancellationToken.None)).Error;
        if (error.Code == ErrorCode.None)
        {
            return;
        }

        await call.CatchUpAsync();
        if (call.Image.TryGetTopic(topic, out _))
        {
            return; // a concurrent request has created it
        }

        // A topic that is created later by other means must not belong to the queue.
        if (!ErrorCodes.IsRetriable(error.Code) && !ErrorCodes.IsOutcomeUnknown(error.Code))
        {
            await call.Broker.Groups.DeleteIfAsync(Group, _ => !call.Image.TryGetTopic(topic, out TopicImage? _), CancellationToken.None);
        }

        throw SqsException.From(error);
    }
}
