using GoQueue.Broker.Cursors;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Quotas;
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

    private readonly TopicReaders readers = new(partition, metadata, environment.Time);
    private readonly HashSet<GroupId> retrying = [];
    private readonly Dictionary<GroupId, PriorityLane[]> expiring = [];
    private SettledOffsets? settled;
    private Offset firstUnsettled = Offset.Zero;
    private TopicReader slowest;
    private long retriesBelow;
    private long countedBelow;
    private long pausedAt = Offset.None.Value;
    private volatile bool waitsForGroups;
    private volatile bool waitsForKafka;

    /// <summary>Thread-safe.</summary>
    public RetentionHolds Holds { get; } = new();

    public TopicReaders Readers => readers;

    /// <summary>Retention waits until the failed messages below this offset are dead-lettered. Thread-safe.</summary>
    public Offset RetriesBelow => new(Volatile.Read(ref retriesBelow));

    /// <summary>The offset at which retention has paused to examine or dead-letter messages, or None. Thread-safe.</summary>
    public Offset PausedAt => new(Volatile.Read(ref pausedAt));

    /// <summary>Whether retention would delete messages if the groups had settled them. Thread-safe.</summary>
    public bool WaitsForGroups => waitsForGroups;

    /// <summary>Whether the first unsettled message is that of a Kafka group. Thread-safe.</summary>
    public bool WaitsForKafka => waitsForKafka;

    /// <summary>The end of the last range of <see cref="ReportLoss"/>. Thread-safe.</summary>
    public Offset CountedBelow => new(Volatile.Read(ref countedBelow));

    public string NameOfTopic =>
        metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic) ? topic.Name : partition.Topic.ToString();

    /// <summary>An application can also give one of its own topics the name of a dead-letter topic.</summary>
    private bool ReceivesDeadLetters => DeadLetterSettings.SourcesOf(metadata.Image, NameOfTopic).Any();

    /// <summary>Returns the start offset that the leader may promise now. Seals the active segment if all of it has expired.</summary>
    public Offset FindStart(PartitionLoopOptions options, ReplicaStatus status, UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        Dictionary<GroupId, RetentionDemand> demands = [];
        Volatile.Write(ref pausedAt, Offset.None.Value);
        Offset start = status.PromisedStart;
        if (status.Role != ReplicaRole.Leader || !topic.CleanupPolicy.Deletes() || readers.AwaitsSurvey(fold.State))
        {
            Volatile.Write(ref retriesBelow, 0);
            waitsForGroups = false;
            Holds.Publish(demands);
            return start;
        }

        Offset limit = LimitByRetries(options, status, now);
        if (topic is { DeadLetterExpired: true, KeepUnsettled: false } && LimitByExpiry(topic, status, limit, now, demands) is { } pause)
        {
            limit = pause;
            Volatile.Write(ref pausedAt, pause.Value);
        }

        IEnumerable<TopicSettings> sources = DeadLetterSettings.SourcesOf(metadata.Image, NameOfTopic).Select(static one => one.Settings);
        if (topic.RetentionBytes >= 0 && DeadLetterSettings.PendingBytesOf(topic, sources) is var bytes && bytes > topic.RetentionBytes)
        {
            Offset exceeded = FindExpired(topic.RetentionMillis, topic with { RetentionBytes = bytes }, status, now);
            limit = Offset.Min(limit, Offset.Max(exceeded, FirstPending(status.PromisedStart, status.HighWatermark)));
        }

        bool waits = false;
        if (topic.KeepUnsettled || topic.DeleteSettledAfterMillis >= 0)
        {
            bool isDeclared = Measure(options, status);
            settled = settled is not null && settled.Epoch == status.Epoch ? settled : new SettledOffsets(status.Epoch);
            settled.Observe(readers.LimitToKnown(firstUnsettled, fold.State), log.EndOffset, status.HighWatermark);
            if (topic.KeepUnsettled)
            {
                limit = Offset.Min(limit, settled.Committed);
            }

            long age =
                topic.DeleteSettledAfterMillis >= 0 ? long.CreateSaturating((Int128)topic.DeleteSettledAfterMillis + UnclaimedMillis) : -1;
            waits =
                (topic.KeepUnsettled && FindExpired(topic.RetentionMillis, topic, status, now) > firstUnsettled)
                || (age >= 0 && FindExpired(age, topic, status, now) > firstUnsettled);
            if (topic.DeleteSettledAfterMillis >= 0 && isDeclared)
            {
                start = Offset.Max(start, settled.SettledFor(topic.DeleteSettledAfterMillis, environment.Time.GetElapsedTime(0)));
            }
        }

        waitsForGroups = waits;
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

        start = Offset.Max(start, Offset.Min(limit, FindExpiredRanges(topic.RetentionMillis, topic, status, now)));
        if (UnlessFirstLocal(log.FindExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now)) > start)
        {
            limit = Offset.Min(limit, fold.PrepareDeletableEnd(status.HighWatermark));
            start = Offset.Max(start, UnlessFirstLocal(log.SealExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now)));
        }

        return start;
    }

    /// <summary>Returns the offset below which every group has settled all messages. The settlements may not be committed yet.</summary>
    public Offset FindSettledEnd(PartitionLoopOptions options, ReplicaStatus status) =>
        Measure(options, status) ? readers.LimitToKnown(firstUnsettled, fold.State) : Offset.Zero;

    /// <inheritdoc cref="TopicReaders.Find"/>
    public List<TopicReader> FindReaders() => readers.Find(fold.State, log.EndOffset);

    /// <summary>Returns whether retention waits until a group has dead-lettered its failed messages.</summary>
    public bool AwaitsRetriesOf(GroupId group) => retrying.Contains(group);

    /// <summary>
    /// Returns the priorities that the message may have at which retention has paused for a group. Empty without a pause.
    /// </summary>
    public PriorityLane[] AwaitedLanesOf(GroupId group) => expiring.GetValueOrDefault(group, []);

    /// <summary>
    /// Limits the compaction of a dead-letter topic to the messages before the first pending one. Dead letters with the same key are
    /// different failures, so a later one does not replace an earlier one.
    /// </summary>
    public Offset LimitCompaction(Offset end) => ReceivesDeadLetters ? FirstPending(log.FirstRetained, end) : end;

    /// <summary>Returns the first offset whose message a group would still dead-letter after its TTL, or null.</summary>
    public Offset? FindFirstToDeadLetter(Offset end) =>
        metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic) && topic.Settings.DeadLetterExpired
            ? FindReaders()
                .Where(one => one.Group is { } group && !IsKafkaConsumer(group) && DeliveryPolicy.ProtectsRetries(group, topic))
                .Min(one => (Offset?)new GroupBacklog(fold.State, one.Cursor).First(log.FirstRetained, end))
            : null;

    /// <summary>Logs and counts messages that a group loses to retention. Thread-safe.</summary>
    public void CountLoss(string group, long lost)
    {
        Log.UnsettledMessagesDeleted(environment.Logger, lost, NameOfTopic, partition.Partition, group);
        environment.Metrics.Groups.Lost(group, NameOfTopic, lost);
    }

    /// <summary>Logs and counts the unsettled messages in a deleted range. Returns the records that store the counts.</summary>
    public List<SharedBuffer> ReportLoss(Offset from, Offset to)
    {
        Volatile.Write(ref countedBelow, to.Value);
        if (
            ReceivesDeadLetters
            && AwaitsFirstRedrive(FindReaders())
            && GroupBacklog.OfAll(fold.State).Count(from, to) is > 0 and long pending
        )
        {
            CountLoss(NameOfTopic, pending);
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
            if (metadata.Image.Level >= FeatureLevel.LossCounts && (hasCursor || !IsKafkaConsumer(group)))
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

        Offset excess = FindExpired(-1, topic, status, UnixMillis.None);
        if (excess <= Offset.Max(firstUnsettled, status.PromisedStart))
        {
            return null;
        }

        Measure(options, status);
        waitsForGroups |= excess > firstUnsettled;
        string cause = slowest.Group is null ? "no group has processed" : "a group has not processed";
        if (slowest.Group is null && DeadLetterTopic.IsDeadLetterTopic(NameOfTopic))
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
                $"partition {partition.Partition} of topic {NameOfTopic} has reached retentionBytes, and keepUnsettled keeps the messages "
                    + $"that {cause}: process or purge the backlog, or raise retentionBytes{DescribeOldestPending(status)}"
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

        Measure(options, status);
        bool nearsLimit =
            topic is { KeepUnsettled: true, RetentionBytes: >= 0 }
            && FindExpired(
                -1,
                topic with
                {
                    RetentionBytes = (long)(topic.RetentionBytes * PendingMessage.WarningShare),
                },
                status,
                UnixMillis.None
            ) > firstUnsettled;
        bool isExpired = FindExpired(topic.RetentionMillis, topic, status, UnixMillis.From(environment.Time)) > firstUnsettled;
        double keptShare = (double)(log.EndOffset.Value - firstUnsettled.Value) / Math.Max(1, log.EndOffset.Value - log.StartOffset.Value);
        string? retentionStep =
            deletesSettled || nearsLimit || isExpired ? null : $"; then run `goqueue topic alter {NameOfTopic} --delete-settled-after 0s`";
        return DescribeOldestPending(status) is { } clause
            ? new PendingMessage(partition, (long)(log.SizeBytes * Math.Min(1, keptShare)), nearsLimit, clause + retentionStep)
            : null;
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

    /// <summary>Describes the result of <see cref="Measure"/>, or returns null if no known group has an unsettled message.</summary>
    private string? DescribeOldestPending(in ReplicaStatus status)
    {
        if (slowest.Group is null)
        {
            return null;
        }

        long count = new GroupBacklog(fold.State, slowest.Cursor).Count(firstUnsettled, status.StableEnd);
        return PendingMessage.Describe(slowest, NameOfTopic, partition.Partition, firstUnsettled, count);
    }

    /// <summary>Returns the offset up to which retention may delete without removing a message that waits for a retry.</summary>
    private Offset LimitByRetries(PartitionLoopOptions options, in ReplicaStatus status, UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        retrying.Clear();
        expiring.Clear();
        Offset expired = fold.State.Cursors.Count > 0 ? FindExpired(topic.RetentionMillis, topic, status, now) : Offset.Zero;
        Offset first = expired;
        if (expired > status.PromisedStart && metadata.Image.TryGetTopic(partition.Topic, out TopicImage? image))
        {
            foreach (TopicReader reader in readers.Find(fold.State, log.EndOffset))
            {
                bool isKept = topic.KeepUnsettled && !HasLeft(reader, options);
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
        Offset expired = FindExpired(topic.RetentionMillis, topic, status, now);
        OffsetRange range = new(status.PromisedStart, Offset.Min(Offset.Min(expired, limit), status.StableEnd));
        if (range.End <= range.First || !metadata.Image.TryGetTopic(partition.Topic, out TopicImage? image))
        {
            return null;
        }

        OffsetRange evicted = range with { End = Offset.Min(range.End, log.StartOffset) };
        Offset first = range.End;
        foreach ((GroupImage? group, GroupCursor cursor, _) in readers.Find(fold.State, log.EndOffset))
        {
            if (group is null || IsKafkaConsumer(group) || !DeliveryPolicy.ProtectsRetries(group, image))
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

            ExpiringBacklog scan = new(log, readers, UnixMillis.From(environment.Time));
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
        Offset expired = fold.State.Cursors.Count > 0 ? FindExpired(topic.RetentionMillis, topic, status, now) : Offset.Zero;
        if (expired <= start || !metadata.Image.TryGetTopic(partition.Topic, out TopicImage? image))
        {
            return limit;
        }

        Offset first = expired;
        List<GroupId> shared = [];
        foreach (TopicReader reader in readers.Find(fold.State, log.EndOffset))
        {
            if (
                reader.Group is not { } group
                || !DeliveryPolicy.ProtectsRetries(group, image)
                || (topic.KeepUnsettled && !HasLeft(reader, options))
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
        Offset exceeded = FindExpired(age, topic with { RetentionBytes = bytes }, status, now);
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
        Offset end = Offset.Min(Offset.Min(FindExpired(topic.RetentionMillis, topic, status, now), limit), status.StableEnd);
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
        foreach ((GroupImage? group, GroupCursor cursor, _) in readers.Find(fold.State, log.EndOffset))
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
                !IsKafkaConsumer(group)
                && metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic)
                && !(topic.Settings.DeadLetterExpired && DeliveryPolicy.ProtectsRetries(group, topic));
            Offset reached = range.End;
            long unwanted =
                losses.Count < MaxExaminedGroups
                    ? new ExpiringBacklog(log, readers, UnixMillis.From(environment.Time)).CountUnwanted(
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

    /// <summary>Returns the first dead letter of a range that is neither redriven nor discarded, or the end of the range.</summary>
    private Offset FirstPending(Offset from, Offset end) =>
        metadata.Image.TryGetGroup(NameOfTopic, out GroupImage? group) && fold.State.Cursors.TryGet(group.Id, out GroupCursor? cursor)
            ? new GroupBacklog(fold.State, cursor).First(from, end)
            : GroupBacklog.OfAll(fold.State).First(from, end);

    /// <summary>A Kafka consumer can read a partition without committing, so a missing offset proves no loss.</summary>
    private bool MayNeverCommit(GroupImage group) =>
        IsKafkaConsumer(group)
        && !group.Declares(NameOfTopic)
        && metadata.Image.Offsets.Find(group.Id, partition) is null
        && !fold.State.Cursors.TryGet(group.Id, out _);

    private bool IsKafkaConsumer(GroupImage group) => group.Protocol is not null || metadata.Image.Offsets.Contains(group.Id);

    /// <summary>Returns the start that the log would have by age and size alone.</summary>
    private Offset FindExpired(long retentionMillis, TopicSettings topic, in ReplicaStatus status, UnixMillis now) =>
        Offset.Max(
            UnlessFirstLocal(log.FindExpired(retentionMillis, topic.RetentionBytes, status.HighWatermark, now)),
            FindExpiredRanges(retentionMillis, topic, status, now)
        );

    /// <summary>Returns whether a group is abandoned or is declared with other topics only. Its backlog does not hold retention.</summary>
    private bool HasLeft(TopicReader reader, PartitionLoopOptions options) =>
        reader is { IsDeclared: false, Group.Settings.Topics.Count: > 0 } || IsAbandoned(reader.Group, options.GroupIdleRetention);

    /// <summary>Such a group is deleted once the messages that it has settled are gone, so it must not keep those messages.</summary>
    private bool IsAbandoned(GroupImage? group, TimeSpan idleRetention) =>
        group is { Members.Count: 0, Settings: null or { ExpiresWhenIdle: true } }
        && UnixMillis.From(environment.Sessions ?? environment.Time).Value - group.LastUsed.Value > idleRetention.TotalMilliseconds
        && !RedriveGroups.Includes(metadata.Image, group.Name);

    private Offset FindExpiredRanges(long retentionMillis, TopicSettings topic, in ReplicaStatus status, UnixMillis now) =>
        new TieredRetention(fold.Tier, fold.Manifest, retentionMillis, topic.RetentionBytes, now).FindExpired(status.Epoch);

    /// <summary>The log returns its first local offset if no segment has expired. Earlier offsets may be retained in the store.</summary>
    private Offset UnlessFirstLocal(Offset expiredEnd) => expiredEnd > log.StartOffset ? expiredEnd : log.FirstRetained;

    /// <summary>
    /// Finds the first unsettled message; without a group, every message is unsettled. Returns whether a group is declared.
    /// </summary>
    private bool Measure(PartitionLoopOptions options, ReplicaStatus status)
    {
        List<TopicReader> groups = readers.Find(fold.State, log.EndOffset);
        groups.RemoveAll(reader => HasLeft(reader, options));
        Offset end = Offset.Max(status.StableEnd, status.PromisedStart);
        bool keepsAll = groups.Count == 0 || (AwaitsFirstRedrive(groups) && (options.Topic.KeepUnsettled || ReceivesDeadLetters));
        firstUnsettled = keepsAll ? GroupBacklog.OfAll(fold.State).First(status.PromisedStart, end) : end;
        slowest = default;
        bool isKafka = false;
        foreach ((GroupImage? group, GroupCursor cursor, bool isDeclared) in groups)
        {
            Offset from =
                options.Replica.Has(DeliberateBugs.DeleteUnsettled) && cursor.Settled is [.., var last] ? last.End : status.PromisedStart;
            if (new GroupBacklog(fold.State, cursor).First(from, end) is var first && first < firstUnsettled)
            {
                (firstUnsettled, slowest) = (first, new TopicReader(group, cursor, isDeclared));
                isKafka = group is not null && IsKafkaConsumer(group);
            }
        }

        waitsForKafka = isKafka;

        return groups.Exists(static reader => reader.IsDeclared);
    }

    /// <summary>
    /// The redrive group of a dead-letter topic has no offset before the first redrive or discard. Until then every message is pending,
    /// whatever other groups have settled.
    /// </summary>
    private bool AwaitsFirstRedrive(List<TopicReader> groups)
    {
        string topic = NameOfTopic;
        return DeadLetterTopic.IsDeadLetterTopic(topic) && !groups.Exists(reader => reader.Group?.Name == topic);
    }
}
