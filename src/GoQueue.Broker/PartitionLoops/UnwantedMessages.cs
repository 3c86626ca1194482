using GoQueue.Broker.Policies;
using GoQueue.Broker.Retention;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Ends the filtered and expired messages behind a waiting one, so that a filling queue can free them. A sweep stops at the waiting
/// message. Each step reads on in the backlog of the group that is furthest behind. Used only on the partition loop.
/// </summary>
internal sealed class UnwantedMessages(PartitionLoop loop, IMetadataLog metadata, BrokerEnvironment environment)
{
    /// <summary>A backlog is read again for the messages that have expired since.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private (GroupId Group, Offset End, TimeSpan Time) examined;

    /// <summary>Returns the offset below which a backlog must be read, or None. That part exceeds half of the size limit.</summary>
    public Offset FindDue()
    {
        TopicSettings topic = loop.Topic;
        Offset end =
            topic is { KeepUnsettled: true, RetentionBytes: >= 0 } && loop.Deletions.Space.MayRelease
                ? loop.Retention.Capacity.FindExcess(topic with { RetentionBytes = topic.RetentionBytes / 2 }, loop.Status)
                : Offset.None;
        return FindNext().From < Offset.Min(end, loop.StableEnd) ? Offset.Min(end, loop.StableEnd) : Offset.None;
    }

    /// <summary>Returns the group for which it has appended a record, or null.</summary>
    /// <param name="end">The node must have caught up with the metadata since <see cref="FindDue"/>, for current filters.</param>
    public GroupId? End(Offset end)
    {
        RetentionRecords records = loop.Deletions.Records;
        if (
            !loop.Deletions.Space.MayRelease
            || !environment.IsClockVerified
            || !environment.MayExpireAt(UnixMillis.From(environment.Time))
            || FindNext() is not (var from, { Group: { } group } reader)
            || from >= end
            || !metadata.Image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic)
            || !records.Confirm()
        )
        {
            return null;
        }

        GroupInputs found = loop.Retention.FindUnwanted(group, reader.Cursor, topic, new OffsetRange(from, end));
        examined = (group.Id, found.End, loop.Now);
        Offset before = loop.LogEnd;
        Offset start = loop.Status.PromisedStart;
        records.Store(RetentionPlan.Of(new RetentionInputs(start, loop.HighWatermark, start, start) { Groups = [found] }));
        return loop.LogEnd > before ? group.Id : null;
    }

    /// <summary>Returns an unbounded offset if retention settles nothing for that group.</summary>
    private (Offset From, TopicReader Reader) FindNext()
    {
        (Offset frontier, TopicReader reader) = loop.Retention.Backlogs.FindFrontier(loop.Options, loop.Status);
        if (
            reader.Group is not { } group
            || !metadata.Image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic)
            || !DeliveryPolicy.RetentionRoleOf(metadata.Image, group, topic).HasFlag(RetentionRole.Settles)
        )
        {
            return (new Offset(long.MaxValue), default);
        }

        Offset read = examined.Group == group.Id && loop.Now - examined.Time < Pause ? examined.End : Offset.Zero;
        return (Offset.Max(Offset.Max(frontier, read), loop.Status.PromisedStart), reader);
    }
}
