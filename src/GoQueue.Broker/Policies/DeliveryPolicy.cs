using GoQueue.Broker.Retention;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Policies;

/// <summary>The rules by which one group receives one topic. Only this type knows how an SQS queue differs (ADR 0088). Immutable.</summary>
internal sealed class DeliveryPolicy
{
    /// <summary>The reason of a failed message that retention removes before its next attempt.</summary>
    public const string RetentionReason = "retention ended before the next attempt";

    /// <summary>A worker holds a message of an unknown type for seconds before it releases the message, and with it a permit.</summary>
    private const byte YieldsOfUnwanted = 8;

    private readonly long version;
    private readonly GroupSettings settings;
    private readonly TopicSettings topic;
    private readonly RetentionPause pause;
    private readonly bool protectsRetries;
    private readonly bool keepsLogOrder;
    private readonly bool isOrdered;

    /// <param name="topic">The settings that the partition has applied.</param>
    public DeliveryPolicy(MetadataImage image, GroupId groupId, TopicId topicId, TopicSettings topic)
    {
        GroupImage? group = image.TryGetGroup(groupId, out GroupImage? found) ? found : null;
        string name = image.TryGetTopic(topicId, out TopicImage? source) ? source.Name : string.Empty;
        (version, settings, this.topic) = (image.Version, group?.Settings ?? GroupSettings.Empty, topic);
        pause = image.DeletedTopics.PauseOf(topicId);
        protectsRetries = group is not null && source is not null && ProtectsRetries(group, source);
        keepsLogOrder = group is not { Type: GroupType.Shared } || (group.Name == name && DeadLetterTopic.IsDeadLetterTopic(name));
        isOrdered = group?.Order == GroupOrder.Key;
        BatchesByKey = IsSqs && isOrdered;
        bool lacksTarget =
            IsSqs
            && settings.DeadLetterTopic is { } target
            && !DeadLetterTopic.IsDeadLetterTopic(target)
            && !QueueSettings.Exists(image, target);
        bool isUnlimited = DeadLetterTopic.IsDeadLetterTopic(name) || lacksTarget || (IsSqs && settings.MaxAttempts is null);
        MaxFailures = isUnlimited ? int.MaxValue : settings.MaxAttemptsIn(topic);
        DeadLetters =
            settings.DeadLettersIn(topic)
            && !(
                DeadLetterTopic.IsSecondLevel(name)
                && DeadLetterTopicOf(image, name, group?.Name ?? string.Empty) == DeadLetterTopic.Of(name)
            );
    }

    /// <summary>
    /// The failure count at which redelivery stops. Unlimited in dead-letter topics, which have no further destination, and in an SQS
    /// queue that has no attempt limit or whose dead-letter queue is deleted.
    /// </summary>
    public int MaxFailures { get; }

    /// <summary>Like <see cref="MaxFailures"/>, for the isolation of poison messages. An SQS queue grants no additional attempt.</summary>
    public int IsolationLimit => IsSqs ? int.MaxValue : MaxFailures;

    /// <summary>
    /// Whether failed messages are copied to a dead-letter topic. There is no third level, because a group that subscribes to a pattern
    /// would create one topic after another. A message that is rejected at the second level stays pending there.
    /// </summary>
    public bool DeadLetters { get; }

    /// <summary>Whether dead-lettering is suspended while every delivery fails.</summary>
    public bool HasCircuitBreaker => !IsSqs && !IsJobQueue;

    /// <summary>Whether the attempt limit is strict and the retry schedule has jitter. An older job queue has no mark.</summary>
    public bool IsJobQueue => settings.IsJobQueue || (!IsSqs && !keepsLogOrder && JobQueues.HasSettings(topic));

    /// <summary>The number of consecutive parts of one failure that get different backoffs. The messages of a key must share theirs.</summary>
    public int BackoffParts => IsJobQueue && !isOrdered && settings.RetryScheduleMillis is { Count: > 0 } ? 16 : 1;

    /// <summary>Whether the later leases of a key outlast the return of a message, which is then available immediately.</summary>
    public bool KeepsFollowers => IsSqs;

    /// <summary>Whether a batch takes as few keys as possible, and a returned key goes after the waiting ones.</summary>
    public bool BatchesByKey { get; }

    /// <summary>Whether each lease records the time and the attempt id of its receive.</summary>
    public bool StampsReceives => IsSqs;

    /// <summary>Whether a copy of a unique job waits for the earlier jobs of its id. A group that commits offsets reads in log order.</summary>
    public bool SerializesRuns => topic.JobHistoryMillis > 0 && !keepsLogOrder;

    /// <summary>The delay of an SQS queue; see <see cref="DelayLeft"/>.</summary>
    public int DelayMillis => settings.Queue?.DelayMillis ?? 0;

    private bool IsSqs => settings.Queue is not null;

    /// <summary>Returns the number of messages that one consumer can hold.</summary>
    public static int MaxInFlight(GroupImage group, int ofBroker) => group.Settings?.Queue is null ? ofBroker : QueueSettings.MaxInFlight;

    /// <summary>Returns whether receipts can stay usable after their leases have ended.</summary>
    public static bool AcceptsLateReceipts(GroupImage group) => group.Settings?.Queue is not null;

    /// <summary>
    /// Returns the SQS queue whose settled messages a purge or a storage quota may delete, or null. An adopted topic keeps them, because it
    /// can have readers without a group.
    /// </summary>
    public static GroupImage? QueueOwning(MetadataImage image, TopicId topic) =>
        image.TryGetTopic(topic, out TopicImage? found)
        && found.Settings.CleanupPolicy.Deletes()
        && QueueSettings.FindGroup(image, found.Name) is { } group
        && group.Settings!.Queue!.OwnsTopic()
            ? group
            : null;

    /// <summary>Returns whether a group has Kafka members or offsets. Its consumers own their offsets, so the broker settles nothing for it.</summary>
    public static bool IsKafkaConsumer(MetadataImage image, GroupImage group) =>
        group.Protocol is not null || image.Offsets.Contains(group.Id);

    /// <summary>Returns whether retention waits for a group's failed messages in a topic, so that they can be dead-lettered.</summary>
    public static bool ProtectsRetries(GroupImage group, TopicImage topic) =>
        group is { Protocol: null, Settings: null or { Queue: null } }
        && !DeadLetterTopic.IsDeadLetterTopic(topic.Name)
        && (group.Settings ?? GroupSettings.Empty).DeadLettersIn(topic.Settings);

    /// <summary>Returns whether retention has rejected a retry. It holds its key at a new leader too, as the retry did.</summary>
    public static bool IsRetired(in FailedMessages run) => run is { Failures: >= FailedMessages.RejectionFlag, Error: RetentionReason };

    public static RetentionRole RetentionRoleOf(MetadataImage image, GroupImage group, TopicImage topic)
    {
        bool settles = !IsKafkaConsumer(image, group) && group.Settings?.Queue is null && !DeadLetterTopic.IsDeadLetterTopic(topic.Name);
        RetentionRole role = settles ? RetentionRole.Settles : RetentionRole.None;
        return !ProtectsRetries(group, topic) ? role
            : settles && topic.Settings.DeadLetterExpired ? role | RetentionRole.KeepsFailures | RetentionRole.KeepsExpired
            : role | RetentionRole.KeepsFailures;
    }

    /// <summary>
    /// Returns the name of the dead-letter topic that a group uses for a topic. Under ACLs, the group's own one receives only the topics
    /// for which its declaration was authorized, because any consumer can poll another topic in the group.
    /// </summary>
    public static string DeadLetterTopicOf(MetadataImage image, string topic, string group) =>
        image.TryGetGroup(group, out GroupImage? found)
        && found.Settings?.DeadLetterTopic is { } own
        && own != topic
        && (found.Settings.Topics.Count == 0 || image.Access.RuleCount == 0 || found.Declares(topic))
        && TenantName.Of(own) == TenantName.Of(topic)
            ? own
            : DeadLetterTopic.Of(topic);

    public bool IsCurrent(MetadataImage image, TopicSettings applied) => image.Version == version && ReferenceEquals(applied, topic);

    /// <summary>
    /// Returns the milliseconds for which a queue still holds a message back. A FIFO queue delays every message at its first scan. A
    /// standard queue delays only the plain publishes of other interfaces, because its SQS sends are stored as delayed messages.
    /// </summary>
    /// <param name="known">Null for a message that is scanned for the first time.</param>
    public long DelayLeft(in RecordBatchHeader batch, in Record record, DeliveryAttempts? known, UnixMillis now)
    {
        long left = record.Timestamp.Value + DelayMillis - now.Value;
        if (BatchesByKey)
        {
            return known is null ? Math.Clamp(left, 0, DelayMillis) : 0;
        }

        // The message is examined again after the wait, so a timestamp far in the future would hold it back until then.
        bool isHeld =
            left > 0
            && left <= 2L * DelayMillis
            && known is null or { Deliveries: 0 }
            && !DeliveredMessages.TryRead(batch, out _)
            && !QueueTopics.IsSent(record);
        return isHeld ? left : 0;
    }

    /// <summary>Returns whether a waiting message gets no further attempt. In an SQS queue, a lowered limit applies immediately.</summary>
    public bool IsExhausted(in DeliveryAttempts history) => IsSqs && history.Failures >= history.MaxFailures(MaxFailures);

    /// <summary>Chooses between a retry and a dead letter. Returns null for a retry, or else the default reason of the dead letter.</summary>
    /// <param name="history">Includes this failure.</param>
    /// <param name="isDeleted">Whether retention has deleted the message during its lease.</param>
    public string? AfterFailure(in DeliveryAttempts history, FailureCause cause, bool isDeleted)
    {
        bool isExhausted = history.Failures >= history.MaxFailures(MaxFailures) && !history.IsSuspect;
        bool hasOutlivedRetention = isDeleted && protectsRetries;
        return cause switch
        {
            FailureCause.Rejection => "rejected",
            FailureCause.Ttl => "expired",
            FailureCause.LeaseExpiry when isExhausted || hasOutlivedRetention => "not settled in time",
            FailureCause.Nack when isExhausted => "returned too often",
            _ => hasOutlivedRetention ? RetentionReason : null,
        };
    }

    /// <summary>
    /// Records that a consumer has returned a message. The first redeliveries go before new messages, and later ones take turns with them.
    /// Exclusive groups commit by offset and redrives republish in order, so their messages never yield.
    /// </summary>
    public DeliveryAttempts Returned(in DeliveryAttempts history, bool isUnstarted = false)
    {
        if (keepsLogOrder)
        {
            return history with { Returns = 1 };
        }

        bool isUnwanted = isUnstarted && (settings.HasGroupLimits() || settings.HasKeyLimits());
        int yieldsFrom =
            BatchesByKey && !isUnstarted ? 1
            : IsSqs || isUnwanted ? 2
            : DeliveryAttempts.ManyReturns;
        return history.Returns + 1 < yieldsFrom
            ? history.Returned()
            : history with
            {
                Returns = DeliveryAttempts.ManyReturns,
                Yields = isUnwanted ? YieldsOfUnwanted : (byte)1,
            };
    }

    /// <summary>Returns the redelivery delay from the group's retry schedule, or else from the topic's backoff.</summary>
    /// <param name="failures">1 or more.</param>
    public TimeSpan BackoffOf(int failures, Offset message) =>
        settings.RetryScheduleMillis is { Count: > 0 } schedule
            ? TimeSpan.FromMilliseconds(schedule[Math.Min(failures, schedule.Count) - 1])
                * (IsJobQueue ? 1 + RetryBackoff.SpreadOf(failures, message) : 1)
            : RetryBackoff.After(topic, failures, message);

    /// <summary>Returns the newest expired timestamp. An SQS queue applies its retention period exactly, if timestamps are arrival times.</summary>
    public UnixMillis? RetentionEndAt(UnixMillis now) =>
        IsSqs
        && topic is { TimestampType: TimestampType.Append, RetentionMillis: >= 0, KeepUnsettled: false }
        && topic.CleanupPolicy.Deletes()
            ? new UnixMillis(pause.TimeFor(now, topic.RetentionMillis).Value - topic.RetentionMillis)
            : null;
}
