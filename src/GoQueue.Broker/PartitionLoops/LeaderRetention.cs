using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Replication;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Decides where the log of a partition leader starts: by age and size, and by what the groups have settled (ADR 0058). Reports the
/// unsettled messages that retention deletes. Used only on the partition loop.
/// </summary>
internal sealed class LeaderRetention(
    TopicPartition partition,
    PartitionLog log,
    PartitionFold fold,
    IMetadataLog metadata,
    BrokerEnvironment environment
)
{
    private readonly TopicReaders readers = new(partition, metadata, environment.Time);
    private SettledOffsets? settled;
    private Offset firstUnsettled = Offset.Zero;
    private string? slowestGroup;

    private string NameOfTopic =>
        metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic) ? topic.Name : partition.Topic.ToString();

    /// <summary>Returns the start offset that the leader may promise now. Seals the active segment if all of it has expired.</summary>
    public Offset FindStart(PartitionLoopOptions options, ReplicaStatus status, UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        Offset start = status.PromisedStart;
        if (status.Role != ReplicaRole.Leader || !topic.CleanupPolicy.Deletes())
        {
            return start;
        }

        Offset limit = status.HighWatermark;
        if (topic.KeepUnsettled || topic.DeleteSettledAfterMillis >= 0)
        {
            bool isDeclared = Measure(options, status);
            settled = settled is not null && settled.Epoch == status.Epoch ? settled : new SettledOffsets(status.Epoch);
            settled.Observe(firstUnsettled, log.EndOffset, status.HighWatermark);
            limit = topic.KeepUnsettled ? Offset.Min(limit, settled.Committed) : limit;
            if (topic.DeleteSettledAfterMillis >= 0 && isDeclared)
            {
                start = Offset.Max(start, settled.SettledFor(topic.DeleteSettledAfterMillis, environment.Time.GetElapsedTime(0)));
            }
        }

        start = Offset.Max(start, Offset.Min(limit, FindExpiredRanges(topic.RetentionMillis, topic, status, now)));
        if (UnlessFirstLocal(log.FindExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now)) > start)
        {
            limit = Offset.Min(limit, fold.PrepareDeletableEnd(status.HighWatermark));
            start = Offset.Max(start, UnlessFirstLocal(log.SealExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now)));
        }

        return start;
    }

    /// <summary>Logs and counts the unsettled messages in a deleted range. Returns the records that store the counts.</summary>
    public List<SharedBuffer> ReportLoss(Offset from, Offset to)
    {
        List<SharedBuffer> records = [];
        CursorPart cursors = fold.State.Cursors;
        foreach ((GroupImage? group, GroupCursor cursor, _) in readers.Find(fold.State, log.EndOffset))
        {
            if (
                group is null
                || cursors.FirstUnsettled(cursor, from, to) >= to
                || cursors.CountUnsettled(cursor, from, to) is not (> 0 and long lost)
            )
            {
                continue;
            }

            Log.UnsettledMessagesDeleted(environment.Logger, lost, NameOfTopic, partition.Partition, group.Name);
            environment.Metrics.Groups.Lost(group.Name, NameOfTopic, lost);
            if (metadata.Image.Level >= FormatLevel.Two && cursors.TryGet(group.Id, out _))
            {
                records.Add(CursorRecords.Lost(group.Id, lost, UnixMillis.From(environment.Time)));
            }
        }

        return records;
    }

    /// <summary>
    /// Returns an error if the size limit could only be met by deleting unsettled messages. State records and delayed messages that become
    /// due are always accepted, so that the groups can drain the partition.
    /// </summary>
    public Error? CheckCapacity(PartitionLoopOptions options, ReplicaStatus status, ReadOnlySpan<byte> batch)
    {
        TopicSettings topic = options.Topic;
        RecordBatchHeader header = new(batch);
        if (topic.RetentionBytes < 0 || !topic.CleanupPolicy.Deletes() || header.IsControl || DeliveredMessages.TryRead(header, out _))
        {
            return null;
        }

        Offset excess = Offset.Max(
            UnlessFirstLocal(log.FindExpired(-1, topic.RetentionBytes, status.HighWatermark, UnixMillis.None)),
            FindExpiredRanges(-1, topic, status, UnixMillis.None)
        );
        if (excess <= Offset.Max(firstUnsettled, status.PromisedStart))
        {
            return null;
        }

        Measure(options, status);
        string cause = slowestGroup is null ? "no group has processed" : $"group {slowestGroup} has not processed";
        return excess <= firstUnsettled
            ? null
            : new Error(
                ErrorCode.QuotaExceeded,
                $"partition {partition.Partition} of topic {NameOfTopic} has reached retentionBytes, and keepUnsettled keeps the messages "
                    + $"that {cause}: process or purge the backlog, or raise retentionBytes"
            );
    }

    private Offset FindExpiredRanges(long retentionMillis, TopicSettings topic, in ReplicaStatus status, UnixMillis now) =>
        new TieredRetention(fold.Tier, fold.Manifest, retentionMillis, topic.RetentionBytes, now).FindExpired(status.Epoch);

    /// <summary>The log returns its first local offset if no segment has expired. Earlier offsets may be retained in the store.</summary>
    private Offset UnlessFirstLocal(Offset expiredEnd) => expiredEnd > log.StartOffset ? expiredEnd : log.FirstRetained;

    /// <summary>
    /// Finds the first unsettled message; without a group, every message is unsettled. Returns whether a group is declared.
    /// </summary>
    private bool Measure(PartitionLoopOptions options, ReplicaStatus status)
    {
        CursorPart cursors = fold.State.Cursors;
        List<TopicReader> groups = readers.Find(fold.State, log.EndOffset);

        // A group that is declared with other topics only has left this one.
        groups.RemoveAll(static reader => reader is { IsDeclared: false, Group.Settings.Topics.Count: > 0 });
        Offset end = Offset.Max(status.StableEnd, status.PromisedStart);
        firstUnsettled = groups.Count > 0 ? end : cursors.FirstUnsettled(GroupCursor.At(Offset.Zero), status.PromisedStart, end);
        slowestGroup = null;
        foreach ((GroupImage? group, GroupCursor cursor, _) in groups)
        {
            Offset from =
                options.Replica.Has(DeliberateBugs.DeleteUnsettled) && cursor.Settled is [.., var last] ? last.End : status.PromisedStart;
            if (cursors.FirstUnsettled(cursor, from, end) is var first && first < firstUnsettled)
            {
                (firstUnsettled, slowestGroup) = (first, group?.Name);
            }
        }

        return groups.Exists(static reader => reader.IsDeclared);
    }
}
