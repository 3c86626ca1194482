using GoQueue.Broker.Cursors;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Rejects publishes to a partition that is full of unsettled messages, and names the oldest one. Used only on the partition loop.</summary>
internal sealed class PartitionCapacity(
    TopicPartition partition,
    PartitionLog log,
    PartitionFold fold,
    GroupBacklogs backlogs,
    IMetadataLog metadata,
    TimeProvider time
)
{
    private readonly LogExpiry expiry = new(log, fold);

    /// <summary>
    /// Returns an error if the size limit could only be met by deleting unsettled messages. State records and delayed messages that become
    /// due are always accepted, so that the groups can drain the partition.
    /// </summary>
    public Error? Check(PartitionLoopOptions options, ReplicaStatus status, ReadOnlySpan<byte> batch)
    {
        TopicSettings topic = options.Topic;
        RecordBatchHeader header = new(batch);
        if (topic.RetentionBytes < 0 || !topic.CleanupPolicy.Deletes() || header.IsControl || DeliveredMessages.TryRead(header, out _))
        {
            return null;
        }

        Offset excess = expiry.Find(-1, topic, status, UnixMillis.None);
        if (excess <= Offset.Max(backlogs.FirstUnsettled, status.PromisedStart))
        {
            return null;
        }

        (Offset firstUnsettled, TopicReader slowest, _) = backlogs.Measure(options, status);
        backlogs.AreAwaited |= excess > firstUnsettled;
        string cause = slowest.Group is null ? "no group has processed" : "a group has not processed";
        if (slowest.Group is null && DeadLetterTopic.IsDeadLetterTopic(backlogs.NameOfTopic))
        {
            cause = "were neither redriven nor discarded";
        }
        else if (topic.DeadLetterExpired)
        {
            cause += ", including expired messages that its dead-letter topic rejects while that topic is full";
        }

        return excess <= firstUnsettled
            ? null
            : new Error(
                ErrorCode.QuotaExceeded,
                $"partition {partition.Partition} of topic {backlogs.NameOfTopic} has reached retentionBytes, and keepUnsettled keeps the messages "
                    + $"that {cause}: process or purge the backlog, or raise retentionBytes{Describe(slowest, firstUnsettled, status)}"
            );
    }

    /// <summary>Returns the message up to which the settled messages can be deleted, or null if deletion does not wait for a group.</summary>
    public PendingMessage? FindOldestPending(PartitionLoopOptions options, ReplicaStatus status)
    {
        TopicSettings topic = options.Topic;
        bool deletesSettled =
            topic.DeleteSettledAfterMillis >= 0 || DeliveryPolicy.QueueOwning(metadata.Image, partition.Topic) is not null;
        if (status.Role != ReplicaRole.Leader || !topic.CleanupPolicy.Deletes() || !(deletesSettled || topic.KeepUnsettled))
        {
            return null;
        }

        (Offset firstUnsettled, TopicReader slowest, _) = backlogs.Measure(options, status);
        bool nearsLimit =
            topic is { KeepUnsettled: true, RetentionBytes: >= 0 }
            && expiry.Find(
                -1,
                topic with
                {
                    RetentionBytes = (long)(topic.RetentionBytes * PendingMessage.WarningShare),
                },
                status,
                UnixMillis.None
            ) > firstUnsettled;
        bool isExpired = expiry.Find(topic.RetentionMillis, topic, status, UnixMillis.From(time)) > firstUnsettled;
        double keptShare = (double)(log.EndOffset.Value - firstUnsettled.Value) / Math.Max(1, log.EndOffset.Value - log.StartOffset.Value);
        string? retentionStep =
            deletesSettled || nearsLimit || isExpired
                ? null
                : $"; then run `goqueue topic alter {backlogs.NameOfTopic} --delete-settled-after 0s`";
        return Describe(slowest, firstUnsettled, status) is { } clause
            ? new PendingMessage(partition, (long)(log.SizeBytes * Math.Min(1, keptShare)), nearsLimit, clause + retentionStep)
            : null;
    }

    /// <summary>Returns null if no known group has an unsettled message.</summary>
    private string? Describe(TopicReader slowest, Offset firstUnsettled, in ReplicaStatus status)
    {
        if (slowest.Group is null)
        {
            return null;
        }

        long count = new GroupBacklog(fold.State, slowest.Cursor).Count(firstUnsettled, status.StableEnd);
        return PendingMessage.Describe(slowest, backlogs.NameOfTopic, partition.Partition, firstUnsettled, count);
    }
}
