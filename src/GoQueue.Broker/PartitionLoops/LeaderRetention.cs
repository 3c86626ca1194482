using GoQueue.Broker.Cursors;
using GoQueue.Broker.Policies;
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
/// Decides where the log of a partition leader starts: by age and size, and by what the groups have settled (ADR 0058). Never deletes a
/// message that may still need a dead letter: one that has failed, has expired or is leased. Reports the unsettled messages that retention
/// deletes. Used only on the partition loop.
/// </summary>
internal sealed class LeaderRetention(
    TopicPartition partition,
    PartitionLog log,
    PartitionFold fold,
    IMetadataLog metadata,
    BrokerEnvironment environment
)
{
    /// <summary>With retention by acknowledgement alone, messages that no group will receive are settled after this time.</summary>
    private const long UnclaimedMillis = 3_600_000;

    /// <summary>
    /// Each of these groups costs a read on the partition loop. For further groups, every unsettled message counts as lost.
    /// </summary>
    private const int MaxExaminedGroups = 8;

    private readonly LogExpiry expiry = new(log, fold);
    private readonly HashSet<GroupId> retrying = [];
    private readonly Dictionary<GroupId, PriorityLane[]> expiring = [];
    private SettledOffsets? settled;
    private long retriesBelow;
    private long countedBelow;
    private long pausedAt = Offset.None.Value;

    /// <summary>Thread-safe.</summary>
    public RetentionHolds Holds { get; } = new();

    public GroupBacklogs Backlogs { get; } = new(partition, log, fold, metadata, environment);

    public TopicReaders Readers => Backlogs.Readers;

    public PartitionCapacity Capacity => field ??= new(partition, log, fold, Backlogs, metadata, environment.Time);

    /// <summary>Retention waits until the failed messages below this offset are dead-lettered. Thread-safe.</summary>
    public Offset RetriesBelow => new(Volatile.Read(ref retriesBelow));

    /// <summary>The offset at which retention has paused to examine or dead-letter messages, or None. Thread-safe.</summary>
    public Offset PausedAt => new(Volatile.Read(ref pausedAt));

    /// <summary>The end of the last range of <see cref="ReportLoss"/>. Thread-safe.</summary>
    public Offset CountedBelow => new(Volatile.Read(ref countedBelow));

    /// <summary>Returns the start offset that the leader may promise now. Seals the active segment if all of it has expired.</summary>
    public Offset FindStart(PartitionLoopOptions options, ReplicaStatus status, UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        Dictionary<GroupId, RetentionDemand> demands = [];
        Volatile.Write(ref pausedAt, Offset.None.Value);
        Offset start = status.PromisedStart;
        if (status.Role != ReplicaRole.Leader || !topic.CleanupPolicy.Deletes() || Readers.AwaitsSurvey(fold.State))
        {
            Volatile.Write(ref retriesBelow, 0);
            Backlogs.AreAwaited = false;
            Holds.Publish(demands);
            return start;
        }

        Offset limit = LimitByRetries(options, status, now);
        if (topic is { DeadLetterExpired: true, KeepUnsettled: false } && LimitByExpiry(topic, status, limit, now, demands) is { } pause)
        {
            limit = pause;
            Volatile.Write(ref pausedAt, pause.Value);
        }

        IEnumerable<TopicSettings> sources = DeadLetterSettings
            .SourcesOf(metadata.Image, Backlogs.NameOfTopic)
            .Select(static one => one.Settings);
        if (topic.RetentionBytes >= 0 && DeadLetterSettings.PendingBytesOf(topic, sources) is var bytes && bytes > topic.RetentionBytes)
        {
            Offset exceeded = expiry.Find(topic.RetentionMillis, topic with { RetentionBytes = bytes }, status, now);
            limit = Offset.Min(limit, Offset.Max(exceeded, Backlogs.FirstPending(status.PromisedStart, status.HighWatermark)));
        }

        bool waits = false;
        if (topic.KeepUnsettled || topic.DeleteSettledAfterMillis >= 0)
        {
            (Offset firstUnsettled, _, bool isDeclared) = Backlogs.Measure(options, status);
            settled = settled is not null && settled.Epoch == status.Epoch ? settled : new SettledOffsets(status.Epoch);
            settled.Observe(Readers.LimitToKnown(firstUnsettled, fold.State), log.EndOffset, status.HighWatermark);
            if (topic.KeepUnsettled)
            {
                limit = Offset.Min(limit, settled.Committed);
            }

            long age =
                topic.DeleteSettledAfterMillis >= 0 ? long.CreateSaturating((Int128)topic.DeleteSettledAfterMillis + UnclaimedMillis) : -1;
            waits =
                (topic.KeepUnsettled && expiry.Find(topic.RetentionMillis, topic, status, now) > firstUnsettled)
                || (age >= 0 && expiry.Find(age, topic, status, now) > firstUnsettled);
            if (topic.DeleteSettledAfterMillis >= 0 && isDeclared)
            {
                start = Offset.Max(start, settled.SettledFor(topic.DeleteSettledAfterMillis, environment.Time.GetElapsedTime(0)));
            }
        }

        Backlogs.AreAwaited = waits;
        limit = LimitByLeases(options, status, limit, now, demands);
        Holds.Publish(demands);
        if (LimitByLossCount(topic, status, limit, now) is { } step)
        {
            limit = step;
            Volatile.Write(ref pausedAt, step.Value);
        }

        if (!PausedAt.IsNone)
        {
            // The live messages before the pause are deleted now, even within a segment, so that the sweep reaches the expired message.
            start = Offset.Max(start, Offset.Min(limit, fold.PrepareDeletableEnd(status.HighWatermark)));
        }

        start = Offset.Max(start, Offset.Min(limit, expiry.FindInStore(topic.RetentionMillis, topic, status, now)));
        if (expiry.UnlessFirstLocal(log.FindExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now)) > start)
        {
            limit = Offset.Min(limit, fold.PrepareDeletableEnd(status.HighWatermark));
            start = Offset.Max(start, expiry.UnlessFirstLocal(log.SealExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now)));
        }

        return start;
    }

    /// <summary>Returns whether retention waits until a group has dead-lettered its failed messages.</summary>
    public bool AwaitsRetriesOf(GroupId group) => retrying.Contains(group);

    /// <summary>
    /// Returns the priorities that the message may have at which retention has paused for a group. Empty without a pause.
    /// </summary>
    public PriorityLane[] AwaitedLanesOf(GroupId group) => expiring.GetValueOrDefault(group, []);

    /// <summary>Logs and counts messages that a group loses to retention. Thread-safe.</summary>
    public void CountLoss(string group, long lost)
    {
        Log.UnsettledMessagesDeleted(environment.Logger, lost, Backlogs.NameOfTopic, partition.Partition, group);
        environment.Metrics.Groups.Lost(group, Backlogs.NameOfTopic, lost);
    }

    /// <summary>Logs and counts the unsettled messages in a deleted range. Returns the records that store the counts.</summary>
    public List<SharedBuffer> ReportLoss(Offset from, Offset to)
    {
        Volatile.Write(ref countedBelow, to.Value);
        if (
            Backlogs.ReceivesDeadLetters
            && Backlogs.AwaitsFirstRedrive(Backlogs.FindReaders())
            && GroupBacklog.OfAll(fold.State).Count(from, to) is > 0 and long pending
        )
        {
            CountLoss(Backlogs.NameOfTopic, pending);
        }

        List<SharedBuffer> records = [];
        foreach ((GroupImage group, long lost, _) in FindLosses(new OffsetRange(from, to)))
        {
            if (lost <= 0)
            {
                continue;
            }

            CountLoss(group.Name, lost);
            bool hasCursor = fold.State.Cursors.TryGet(group.Id, out GroupCursor? _);
            if (metadata.Image.Level >= FeatureLevel.LossCounts && (hasCursor || !DeliveryPolicy.IsKafkaConsumer(metadata.Image, group)))
            {
                if (!hasCursor)
                {
                    records.Add(CursorRecords.Opened(group.Id, from, 0, UnixMillis.From(environment.Time)));
                }

                records.Add(CursorRecords.Lost(group.Id, lost, UnixMillis.From(environment.Time)));
            }
        }

        return records;
    }

    /// <summary>Returns the first unsettled offset of a range that is not held, or the end of the range.</summary>
    private static Offset FirstUnheld(GroupBacklog backlog, OffsetRange range, OffsetRange[] held)
    {
        Offset first = backlog.First(range.First, range.End);
        foreach (OffsetRange one in held)
        {
            if (one.First <= first && first < one.End)
            {
                first = backlog.First(one.End, range.End);
            }
        }

        return first;
    }

    /// <summary>Returns the offset up to which retention may delete without removing a message that waits for a retry.</summary>
    private Offset LimitByRetries(PartitionLoopOptions options, in ReplicaStatus status, UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        retrying.Clear();
        expiring.Clear();
        Offset expired = fold.State.Cursors.Count > 0 ? expiry.Find(topic.RetentionMillis, topic, status, now) : Offset.Zero;
        Offset first = expired;
        if (expired > status.PromisedStart && metadata.Image.TryGetTopic(partition.Topic, out TopicImage? image))
        {
            foreach (TopicReader reader in Readers.Find(fold.State, log.EndOffset))
            {
                bool isKept = topic.KeepUnsettled && !Backlogs.HasLeft(reader, options);
                Offset retry = new GroupBacklog(fold.State, reader.Cursor).FirstRetry(status.PromisedStart, expired);
                if (!isKept && retry < expired && reader.Group is { } group && DeliveryPolicy.ProtectsRetries(group, image))
                {
                    first = Offset.Min(first, retry);
                    retrying.Add(group.Id);
                }
            }
        }

        Volatile.Write(ref retriesBelow, first < expired ? expired.Value : 0);
        return first < expired ? first : status.HighWatermark;
    }

    /// <summary>Returns the offset below the limit at which retention must pause for an expired message, or null.</summary>
    private Offset? LimitByExpiry(
        TopicSettings topic,
        in ReplicaStatus status,
        Offset limit,
        UnixMillis now,
        Dictionary<GroupId, RetentionDemand> demands
    )
    {
        Offset expired = expiry.Find(topic.RetentionMillis, topic, status, now);
        OffsetRange range = new(status.PromisedStart, Offset.Min(Offset.Min(expired, limit), status.StableEnd));
        if (range.End <= range.First || !metadata.Image.TryGetTopic(partition.Topic, out TopicImage? image))
        {
            return null;
        }

        OffsetRange evicted = range with { End = Offset.Min(range.End, log.StartOffset) };
        Offset first = range.End;
        foreach ((GroupImage? group, GroupCursor cursor, _) in Readers.Find(fold.State, log.EndOffset))
        {
            if (group is null || DeliveryPolicy.IsKafkaConsumer(metadata.Image, group) || !DeliveryPolicy.ProtectsRetries(group, image))
            {
                continue;
            }

            GroupBacklog backlog = new(fold.State, cursor);
            OffsetRange[] held = Holds.HeldBy(group.Id, includesLeased: true); // no sweep reaches them; see LimitByLeases
            Offset reached = FirstUnheld(backlog, evicted, held);
            bool isEvicted = reached < evicted.End;
            if (isEvicted)
            {
                // The partition loop cannot read the object store. A sweep reads these messages instead, and ends every one of them.
                demands[group.Id] = new RetentionDemand(evicted.End, Offset.Zero);
            }

            ExpiringBacklog scan = new(log, Readers, UnixMillis.From(environment.Time));
            if (isEvicted || scan.TryFindExpired(group, backlog, range, held, out reached))
            {
                PriorityLane[] lanes = Array.FindAll(Enum.GetValues<PriorityLane>(), lane =>
                    fold.State.Lanes.NextOf(lane, reached, reached.Next) == reached
                );
                expiring[group.Id] = lanes.Length > 0 ? lanes : [PriorityLane.Normal];
                Volatile.Write(ref retriesBelow, expired.Value);
            }

            first = Offset.Min(first, reached);
        }

        return first < range.End ? first : null;
    }

    /// <summary>
    /// Lowers the limit to the first message that a consumer can still fail. The leases of an exclusive group last as long as its member,
    /// so retention does not wait for them; <see cref="LeasedBatches"/> keeps their messages.
    /// </summary>
    private Offset LimitByLeases(
        PartitionLoopOptions options,
        in ReplicaStatus status,
        Offset limit,
        UnixMillis now,
        Dictionary<GroupId, RetentionDemand> demands
    )
    {
        TopicSettings topic = options.Topic;
        Offset start = status.PromisedStart;
        Offset expired = fold.State.Cursors.Count > 0 ? expiry.Find(topic.RetentionMillis, topic, status, now) : Offset.Zero;
        if (expired <= start || !metadata.Image.TryGetTopic(partition.Topic, out TopicImage? image))
        {
            return limit;
        }

        Offset first = expired;
        List<GroupId> shared = [];
        foreach (TopicReader reader in Readers.Find(fold.State, log.EndOffset))
        {
            if (
                reader.Group is not { } group
                || !DeliveryPolicy.ProtectsRetries(group, image)
                || (topic.KeepUnsettled && !Backlogs.HasLeft(reader, options))
            )
            {
                continue;
            }

            // A new leader has durable leases and open transactions before it has a delivery.
            bool isShared = group.Type == GroupType.Shared;
            IEnumerable<OffsetRange> held = Holds
                .HeldBy(group.Id, includesLeased: isShared)
                .Concat(reader.Cursor.Leases.Select(static lease => new OffsetRange(lease.Message, lease.Message.Next)))
                .Concat(
                    fold.State.Transactions.Of(group.Id)
                        .SelectMany(static open => open.Records)
                        .SelectMany(record => CursorRecords.RangesOf(record, group.Id))
                );
            foreach (OffsetRange range in held.Where(range => range.End > start))
            {
                first = Offset.Min(first, Offset.Max(start, range.First));
            }

            if (isShared)
            {
                shared.Add(group.Id);
            }
        }

        if (first >= expired || first > limit)
        {
            return limit;
        }

        // A lease can be extended indefinitely, and must not fill the disk.
        long age = topic.RetentionMillis < 0 ? -1 : long.CreateSaturating((Int128)topic.RetentionMillis + TopicSettings.LongestLeaseMillis);
        long bytes = topic.RetentionBytes < 0 ? -1 : long.CreateSaturating((Int128)topic.RetentionBytes * 2);
        Offset exceeded = expiry.Find(age, topic with { RetentionBytes = bytes }, status, now);
        RetentionDemand demand = new(Offset.Min(expired, limit), Offset.Min(exceeded, Offset.Max(limit, first.Next)));
        foreach (GroupId group in shared)
        {
            demands[group] = demand with { OverdueBelow = Offset.Max(demand.OverdueBelow, demands.GetValueOrDefault(group).OverdueBelow) };
        }

        return first;
    }

    /// <summary>
    /// Returns the offset up to which one pass can examine a backlog that has messages which its group would not receive, or null. Deleting
    /// more in one step would count those messages as lost.
    /// </summary>
    private Offset? LimitByLossCount(TopicSettings topic, in ReplicaStatus status, Offset limit, UnixMillis now)
    {
        Offset end = Offset.Min(Offset.Min(expiry.Find(topic.RetentionMillis, topic, status, now), limit), status.StableEnd);
        Offset first = end;
        foreach ((_, _, Offset examinedTo) in end > status.PromisedStart ? FindLosses(new OffsetRange(status.PromisedStart, end)) : [])
        {
            first = Offset.Min(first, examinedTo);
        }

        return first < end ? first : null;
    }

    /// <summary>
    /// Counts the messages of a range that each group would lose. If a group would not receive some of them, <c>ExaminedTo</c> is the end
    /// of the part that was read; otherwise it is the end of the range.
    /// </summary>
    private List<(GroupImage Group, long Lost, Offset ExaminedTo)> FindLosses(OffsetRange range)
    {
        List<(GroupImage, long, Offset)> losses = [];
        foreach ((GroupImage? group, GroupCursor cursor, _) in Readers.Find(fold.State, log.EndOffset))
        {
            GroupBacklog backlog = new(fold.State, cursor);
            if (
                group is null
                || MayNeverCommit(group)
                || backlog.First(range.First, range.End) >= range.End
                || backlog.Count(range.First, range.End) is not (> 0 and long unsettled)
            )
            {
                continue;
            }

            bool dropsExpired =
                !DeliveryPolicy.IsKafkaConsumer(metadata.Image, group)
                && metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic)
                && !(topic.Settings.DeadLetterExpired && DeliveryPolicy.ProtectsRetries(group, topic));
            Offset reached = range.End;
            long unwanted =
                losses.Count < MaxExaminedGroups
                    ? new ExpiringBacklog(log, Readers, UnixMillis.From(environment.Time)).CountUnwanted(
                        group,
                        backlog,
                        range,
                        dropsExpired,
                        out reached
                    )
                    : 0;
            losses.Add((group, unsettled - unwanted, unwanted > 0 ? reached : range.End));
        }

        return losses;
    }

    /// <summary>A Kafka consumer can read a partition without committing, so a missing offset proves no loss.</summary>
    private bool MayNeverCommit(GroupImage group) =>
        DeliveryPolicy.IsKafkaConsumer(metadata.Image, group)
        && !group.Declares(Backlogs.NameOfTopic)
        && metadata.Image.Offsets.Find(group.Id, partition) is null
        && !fold.State.Cursors.TryGet(group.Id, out _);
}
