using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Settles the filtered and expired messages behind a waiting one, so that a filling queue can free them. A sweep stops at the waiting
/// message. Used only on the partition loop.
/// </summary>
internal sealed class UnwantedMessages(PartitionLoop loop, BrokerEnvironment environment)
{
    /// <summary>An unchanged backlog is read again only for the messages that have expired since.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private Offset examined = Offset.None;
    private TimeSpan examinedAt;

    /// <summary>Returns the offset below which the backlogs must be read, or None. That part exceeds half of the size limit.</summary>
    public Offset FindDue()
    {
        TopicSettings topic = loop.Topic;
        Offset end =
            topic is { KeepUnsettled: true, RetentionBytes: >= 0 } && loop.Deletions.Space.MayRelease
                ? loop.Retention.Capacity.FindExcess(topic with { RetentionBytes = topic.RetentionBytes / 2 }, loop.Status)
                : Offset.None;
        return
            !end.IsNone
            && (end != examined || loop.Now - examinedAt >= Pause)
            && loop.Retention.Backlogs.FindFrontier(loop.Options, loop.Status).Offset < end
            ? end
            : Offset.None;
    }

    /// <summary>Returns whether it has settled any messages.</summary>
    /// <param name="end">The node must have caught up with the metadata since <see cref="FindDue"/>, so that it applies current filters.</param>
    public bool Settle(Offset end)
    {
        UnixMillis now = UnixMillis.From(environment.Time);
        RetentionRecords records = loop.Deletions.Records;
        if (!loop.Deletions.Space.MayRelease || !environment.MayExpireAt(now) || !environment.IsClockVerified || !records.Confirm())
        {
            return false;
        }

        Offset before = loop.LogEnd;
        records.Store(loop.Retention.PlanSkips(loop.Topic, loop.Status, end, now));
        examined = loop.LogEnd > before ? Offset.None : end;
        examinedAt = loop.Now;
        return examined.IsNone;
    }
}
