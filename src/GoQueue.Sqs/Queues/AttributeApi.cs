using System.Globalization;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>GetQueueAttributes and SetQueueAttributes, and the mapping between attributes and settings.</summary>
internal static class AttributeApi
{
    private const string Visible = "ApproximateNumberOfMessages";
    private const string NotVisible = "ApproximateNumberOfMessagesNotVisible";
    private const string Delayed = "ApproximateNumberOfMessagesDelayed";

    private static readonly string[] Counts = [Visible, NotVisible, Delayed];

    public static async Task GetAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenLatestAsync(AccessActions.Describe);
        IReadOnlyList<string> names = call.Parameters.Texts("AttributeNames");
        Dictionary<string, string> values = Describe(call, queue);
        if (
            names.FirstOrDefault(name =>
                name != "All" && !values.ContainsKey(name) && !AttributeRules.IsKnown(name) && !Counts.Contains(name)
            ) is
            { } unknown
        )
        {
            throw AttributeRules.Unknown(unknown);
        }

        bool isAll = names.Contains("All");
        if (isAll || names.Any(Counts.Contains))
        {
            await AddCountsAsync(call, queue, values);
        }

        call.Response.WriteMap(
            "Attributes",
            "Attribute",
            "Name",
            [
                .. values
                    .Where(one => one.Value.Length > 0 && (isAll || names.Contains(one.Key)))
                    .OrderBy(static one => one.Key, StringComparer.Ordinal),
            ]
        );
    }

    public static async Task SetAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenLatestAsync(AccessActions.Alter);
        Dictionary<string, string> changes = AttributeRules.Normalize(call.Parameters.TextMap("Attributes"), queue.IsFifo, isNew: false);
        if (changes.Count == 0)
        {
            throw SqsException.Missing("Attribute.Name");
        }

        if (changes.GetValueOrDefault(AttributeRules.FifoQueue) == "false")
        {
            throw AttributeRules.Invalid(AttributeRules.FifoQueue, "Modifying queue type is not supported.");
        }

        Encryption.Check(call, changes);
        RedrivePolicy.Parse(changes.GetValueOrDefault(AttributeRules.RedrivePolicy, string.Empty))?.Check(call, queue.Name);
        await queue.ChangeAsync(call, stored => Apply(call, stored, changes));
        await ChangeTopicAsync(call, queue.Topic, changes);
    }

    /// <summary>Returns the attributes other than the message counts. An absent attribute has an empty value.</summary>
    public static Dictionary<string, string> Describe(SqsCall call, SqsQueue queue)
    {
        Dictionary<string, string> values = AttributeRules
            .NamesOf(queue.IsFifo)
            .ToDictionary(static name => name, queue.Attribute, StringComparer.Ordinal);
        long retention = queue.Topic.Settings.CleanupPolicy.Deletes() ? queue.Topic.Settings.RetentionMillis : -1;
        values[AttributeRules.MessageRetentionPeriod] = retention < 0 ? string.Empty : Text(retention / 1000);
        values[AttributeRules.VisibilityTimeout] = Text(queue.VisibilitySeconds);
        values[AttributeRules.MaximumMessageSize] = Text(MessageSize.Of(queue));
        values[AttributeRules.DelaySeconds] = Text(queue.DelaySeconds);
        values[AttributeRules.RedrivePolicy] =
            RedrivePolicy.Of(queue, call.Caller) is { } policy
            && call.Caller.IsAllowed(AccessActions.Describe, ResourceKind.Topic, queue.Settings.DeadLetterTopic ?? queue.Topic.Name)
                ? policy.ToText(call, queue.Document)
                : string.Empty;
        values[Encryption.SqsManagedSseEnabled] = Encryption.IsEnabled(call, queue) ? "true" : "false";
        if (!call.Caller.HasEncryptedDisks)
        {
            values[Encryption.KmsMasterKeyId] = string.Empty;
        }

        values["QueueArn"] = call.ArnOf(queue.Name);
        values["CreatedTimestamp"] = Text(queue.Group.Created.Value / 1000);
        values["LastModifiedTimestamp"] = Text(Math.Max(queue.Document.ModifiedMs, queue.Group.Created.Value) / 1000);
        return values;
    }

    /// <summary>Applies normalized attributes, except the retention period, which is a setting of the topic.</summary>
    public static GroupSettings Apply(SqsCall call, GroupSettings settings, Dictionary<string, string> changes)
    {
        QueueSettings queue = settings.Queue!;
        QueueDocument document = QueueDocument.Of(queue) with { ModifiedMs = call.Now.Value };
        foreach ((string name, string value) in changes)
        {
            switch (name)
            {
                case AttributeRules.MessageRetentionPeriod or AttributeRules.FifoQueue:
                    break;
                case AttributeRules.VisibilityTimeout:
                    settings = settings with { VisibilityMillis = Math.Max(1, MillisOf(value)) };
                    break;
                case AttributeRules.DelaySeconds:
                    queue = queue with { DelayMillis = MillisOf(value) };
                    break;
                case AttributeRules.RedrivePolicy:
                    RedrivePolicy? policy = RedrivePolicy.Parse(value);
                    document = RedrivePolicy.WithSpacingOf(call, document, value);
                    document = document with { Attributes = document.Attributes.Remove(name) };
                    if (policy is not null && settings.Topics.Contains(call.Caller.ToInternal(policy.Target)))
                    {
                        document = document with { Attributes = document.Attributes.Add(name, policy.ToText(call)) };
                        policy = null;
                    }

                    settings = settings with
                    {
                        DeadLetterTopic = policy is null ? null : call.Caller.ToInternal(policy.Target),
                        MaxAttempts = policy?.MaxReceiveCount,
                    };
                    break;
                case Encryption.SqsManagedSseEnabled when value == "true":
                    document = document with { Attributes = document.Attributes.Remove(name).Remove(Encryption.KmsMasterKeyId) };
                    break;
                default:
                    document = document with
                    {
                        Attributes = value.Length == 0 ? document.Attributes.Remove(name) : document.Attributes.SetItem(name, value),
                    };
                    break;
            }
        }

        if (
            document.Attributes.GetValueOrDefault(AttributeRules.FifoThroughputLimit) == "perMessageGroupId"
            && document.Attributes.GetValueOrDefault(AttributeRules.DeduplicationScope) != "messageGroup"
        )
        {
            throw AttributeRules.Invalid(
                AttributeRules.FifoThroughputLimit,
                "perMessageGroupId requires the DeduplicationScope messageGroup."
            );
        }

        return settings with
        {
            Queue = queue with { Document = document.ToJson() },
        };
    }

    public static long? RetentionOf(Dictionary<string, string> changes) =>
        changes.TryGetValue(AttributeRules.MessageRetentionPeriod, out string? seconds) ? MillisOf(seconds) : null;

    public static int MillisOf(string seconds) => 1000 * int.Parse(seconds, CultureInfo.InvariantCulture);

    /// <summary>The version check keeps a concurrent request from lowering the size limit that another one needs.</summary>
    private static async Task ChangeTopicAsync(SqsCall call, TopicImage topic, Dictionary<string, string> changes)
    {
        long? retention = RetentionOf(changes);
        int? limit = MessageSize.RequiredLimit(topic, changes);
        if (limit is null && (retention is null || retention == topic.Settings.RetentionMillis))
        {
            return;
        }

        TopicSettingsPatch patch = new() { RetentionMillis = retention, MaxMessageBytes = limit };
        Error error = (await call.Broker.Topics.AlterAsync(topic.Name, patch, topic.Version, CancellationToken.None)).Error;
        if (error.Code != ErrorCode.PreconditionFailed)
        {
            SqsException.ThrowIfFailed(error);
            return;
        }

        await call.CatchUpAsync();
        await ChangeTopicAsync(
            call,
            call.Image.TryGetTopic(topic.Id, out TopicImage? latest) ? latest : throw SqsException.NoQueue(),
            changes
        );
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static async Task AddCountsAsync(SqsCall call, SqsQueue queue, Dictionary<string, string> values)
    {
        // Producers such as Celery read the length of a queue before they send to it.
        if (!call.Caller.IsAllowed(AccessActions.Publish, ResourceKind.Topic, queue.Topic.Name))
        {
            SqsException.ThrowIfFailed(call.Caller.AuthorizeLag(queue.Group.Name, queue.Topic.Name));
        }

        JobCounts jobs = SqsException.ValueOf(
            await call.Broker.Jobs.CountAsync(queue.Group.Name, queue.Topic, countsDead: false, call.Caller.Gone)
        );
        SqsException.ThrowIfFailed(queue.Topic.CheckAnyIncluded(jobs.Unavailable));
        long held = queue is { IsFifo: true, DelaySeconds: > 0 } ? Math.Min(jobs.Waiting, await CountRecentAsync(call, queue)) : 0;
        values[Visible] = Text(jobs.Waiting + jobs.Retrying + jobs.Throttled - held);
        values[NotVisible] = Text(jobs.Running);
        values[Delayed] = Text(jobs.Delayed + held);
    }

    /// <summary>A FIFO queue stores its delayed messages like any others, so they are counted by their timestamps.</summary>
    private static async Task<long> CountRecentAsync(SqsCall call, SqsQueue queue)
    {
        long count = 0;
        for (int i = 0; i < (queue.Document.RoutesByKey ? queue.Topic.Partitions.Count : 1); i++)
        {
            TopicPartition partition = new(queue.Topic.Id, new PartitionIndex(i));
            count += call.Broker.Routes.HasOutage(partition) ? 0 : await CountRecentAsync(call, queue, partition);
        }

        return count;
    }

    private static async Task<long> CountRecentAsync(SqsCall call, SqsQueue queue, TopicPartition partition)
    {
        UnixMillis since = new(call.Now.Value - (queue.DelaySeconds * 1000L));
        Offset first = SqsException.ValueOf(await call.Broker.Routes.OffsetForTimeAsync(partition, since, call.Caller.Gone));
        if (first.IsNone)
        {
            return 0;
        }

        Offset end = SqsException.ValueOf(await call.Broker.Routes.OffsetsAsync(partition, call.Caller.Gone)).HighWatermark;
        long all = SqsException.ValueOf(await call.Broker.Groups.CountMessagesAsync(partition, end, call.Caller.Gone));
        return Math.Max(0, all - SqsException.ValueOf(await call.Broker.Groups.CountMessagesAsync(partition, first, call.Caller.Gone)));
    }
}
