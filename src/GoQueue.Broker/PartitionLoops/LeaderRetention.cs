using GoQueue.Broker.Cursors;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Retention;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Replication;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Gathers the inputs of a leader's <see cref="RetentionPlan"/> (ADR 0058, ADR 0100). Used only on the partition loop.</summary>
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

    /// <summary>Each of these groups costs a read on the partition loop. For further groups, every unsettled message counts as lost.</summary>
    private const int MaxExaminedGroups = 8;

    private readonly LogExpiry expiry = new(log, fold);
    private SettledOffsets? settled;
    private volatile RetentionPlan last = RetentionPlan.Keep(Offset.Zero);

    /// <summary>Thread-safe.</summary>
    public RetentionHolds Holds { get; } = new();

    public GroupBacklogs Backlogs { get; } = new(partition, log, fold, metadata, environment);

    public TopicReaders Readers => Backlogs.Readers;

    public PartitionCapacity Capacity => field ??= new(partition, log, fold, Backlogs, metadata, environment.Time);

    /// <summary>The plan of the last pass, without its decisions. Thread-safe.</summary>
    public RetentionPlan Last => last;

    /// <summary>The batches at which the last pass has paused, from the object store. The next pass takes them.</summary>
    public (OffsetRange Range, byte[] Batches) Evicted { get; set; }

    /// <summary>Claims the groups that have due messages. Seals the active segment if all of it has expired.</summary>
    public RetentionPlan Plan(PartitionLoopOptions options, ReplicaStatus status, UnixMillis now, bool isAnyDiskFull)
    {
        Backlogs.AreAwaited &= status.Role == ReplicaRole.Leader && options.Topic.CleanupPolicy.Deletes();
        RetentionPlan plan =
            status.Role != ReplicaRole.Leader || !options.Topic.CleanupPolicy.Deletes()
                ? RetentionPlan.Keep(status.PromisedStart)
                : Decide(options, status, now, isAnyDiskFull);
        last = plan with { Decisions = [] };
        Evicted = default;
        return plan;
    }

    /// <summary>Claims a group, and reads the start of a range for the messages that it would not receive. It ends no lease.</summary>
    public GroupInputs FindUnwanted(GroupImage group, GroupCursor cursor, TopicImage topic, OffsetRange range)
    {
        ExpiringBacklog backlog = Claim(group, cursor, topic, overdue: Offset.Zero);
        backlog.ReadsAll = true;
        GroupInputs found = backlog.Examine(fold.State, cursor, range);
        return found with { Backlog = [.. found.Backlog.Where(static one => one.State is DueState.Hidden or DueState.Expired)] };
    }

    private RetentionPlan Decide(PartitionLoopOptions options, in ReplicaStatus status, UnixMillis now, bool isAnyDiskFull)
    {
        TopicSettings topic = options.Topic;
        RetentionInputs inputs = FindLimits(options, status, now);
        bool needsSpace = isAnyDiskFull || (topic.RetentionBytes >= 0 && log.SizeBytes > topic.RetentionBytes);
        if (Readers.AwaitsSurvey(inputs.Due > inputs.Promised ? inputs.Due : Offset.Zero, fold.State) && !needsSpace)
        {
            return RetentionPlan.Keep(inputs.Promised);
        }

        RetentionPlan plan = RetentionPlan.Of(WithGroups(inputs, topic, status, now));
        if (plan.Awaited.Count == 0 || plan.PausedAt == plan.Start || plan.Start <= log.StartOffset)
        {
            return plan;
        }

        // The deletion of a part of a segment frees no space, so the segment of an awaited message stays whole.
        Offset whole = log.FindExpired(topic.RetentionMillis, topic.RetentionBytes, plan.Start, now);
        return plan with { Start = Offset.Min(plan.Start, (inputs with { Expired = whole }).Due) };
    }

    private RetentionInputs FindLimits(PartitionLoopOptions options, in ReplicaStatus status, UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        Offset limit = status.HighWatermark;
        IEnumerable<TopicSettings> sources = DeadLetterSettings
            .SourcesOf(metadata.Image, Backlogs.NameOfTopic)
            .Select(static one => one.Settings);
        if (topic.RetentionBytes >= 0 && DeadLetterSettings.PendingBytesOf(topic, sources) is var bytes && bytes > topic.RetentionBytes)
        {
            Offset exceeded = expiry.Find(topic.RetentionMillis, topic with { RetentionBytes = bytes }, status, now);
            limit = Offset.Min(limit, Offset.Max(exceeded, Backlogs.FirstPending(status.PromisedStart, status.HighWatermark)));
        }

        bool waits = false;
        Offset settledEnd = Offset.Zero;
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
                settledEnd = settled.SettledFor(topic.DeleteSettledAfterMillis, environment.Time.GetElapsedTime(0));
            }
        }

        Backlogs.AreAwaited = waits;
        Offset expired = Offset.Min(limit, expiry.FindInStore(topic.RetentionMillis, topic, status, now));
        Offset local = expiry.UnlessFirstLocal(log.FindExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now));
        if (local > Offset.Max(status.PromisedStart, Offset.Max(expired, settledEnd)))
        {
            limit = Offset.Min(limit, fold.PrepareDeletableEnd(status.HighWatermark));
            expired = Offset.Max(
                expired,
                expiry.UnlessFirstLocal(log.SealExpired(topic.RetentionMillis, topic.RetentionBytes, limit, now))
            );
        }

        return new RetentionInputs(status.PromisedStart, status.HighWatermark, expired, settledEnd);
    }

    private RetentionInputs WithGroups(RetentionInputs inputs, TopicSettings settings, in ReplicaStatus status, UnixMillis now)
    {
        if (inputs.Due == inputs.Promised || !metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic))
        {
            return inputs;
        }

        // A lease can be extended indefinitely, and must not fill the disk.
        long age =
            settings.RetentionMillis < 0 ? -1 : long.CreateSaturating((Int128)settings.RetentionMillis + TopicSettings.LongestLeaseMillis);
        long bytes = settings.RetentionBytes < 0 ? -1 : long.CreateSaturating((Int128)settings.RetentionBytes * 2);
        Offset overdue = Offset.Min(inputs.Due, expiry.Find(age, settings with { RetentionBytes = bytes }, status, now));

        List<TopicReader> readers = Backlogs.FindReaders();
        Offset limit = readers
            .SelectMany(reader => FindRedelivered(reader, topic, Offset.Max(overdue, inputs.Promised), inputs.Due))
            .Append(inputs.Due)
            .Min();
        inputs = inputs with { Expired = Offset.Min(inputs.Expired, limit), Settled = Offset.Min(inputs.Settled, limit) };

        // The messages of an open transaction may still be aborted.
        OffsetRange due = new(inputs.Promised, Offset.Max(inputs.Promised, Offset.Min(inputs.Due, status.StableEnd)));
        List<GroupInputs> groups = [];
        foreach ((GroupImage? group, GroupCursor cursor, _) in readers)
        {
            if (
                group is null
                || MayNeverCommit(group, topic)
                || new GroupBacklog(fold.State, cursor).First(due.First, inputs.Due) >= inputs.Due
            )
            {
                continue;
            }

            ExpiringBacklog backlog = Claim(group, cursor, topic, overdue);
            if (groups.Count >= MaxExaminedGroups && !backlog.ReadsAll)
            {
                backlog.Budget = 0;
            }

            groups.Add(backlog.Examine(fold.State, cursor, due));
        }

        return inputs with
        {
            Groups = groups,
        };
    }

    /// <param name="overdue">The leases below this offset end.</param>
    private ExpiringBacklog Claim(GroupImage group, GroupCursor cursor, TopicImage topic, Offset overdue)
    {
        RetentionRole role = DeliveryPolicy.RetentionRoleOf(metadata.Image, group, topic);
        ClaimedMessages[] claims =
            role == RetentionRole.None ? [] : Holds.Claim(group.Id, role.HasFlag(RetentionRole.KeepsFailures) ? overdue : Offset.Zero);
        return new(log, Readers, group, role)
        {
            ExpiryTime = DeliveryPolicy.IsKafkaConsumer(metadata.Image, group) ? UnixMillis.None : UnixMillis.From(environment.Time),
            Held = OffsetSet.Of(role == RetentionRole.None ? [] : FindHeld(group.Id, cursor, claims)),
            Revoked = OffsetSet.Of(claims.SelectMany(static one => one.Revoked)),
            Evicted = Evicted,
        };
    }

    /// <summary>
    /// Returns the messages of a range that are both settled and held. An acknowledgement with an unknown outcome can commit after a
    /// redelivery. If such a message were deleted, the expiry of its lease would dead-letter it.
    /// </summary>
    private IEnumerable<Offset> FindRedelivered(TopicReader reader, TopicImage topic, Offset from, Offset end)
    {
        foreach (
            OffsetRange held in reader.Group is { } group && DeliveryPolicy.ProtectsRetries(group, topic) ? Holds.HeldBy(group.Id) : []
        )
        {
            for (Offset message = Offset.Max(from, held.First); message < Offset.Min(end, held.End); message = message.Next)
            {
                if (reader.Cursor.IsSettled(message))
                {
                    yield return message;
                }
            }
        }
    }

    /// <summary>A new leader has durable leases and open transactions before it has a delivery.</summary>
    private IEnumerable<OffsetRange> FindHeld(GroupId group, GroupCursor cursor, ClaimedMessages[] claims) =>
        [
            .. claims.SelectMany(static one => one.Held),
            .. Array.Exists(claims, static one => one.KnowsLeases)
                ? []
                : cursor.Leases.Select(static lease => new OffsetRange(lease.Message, lease.Message.Next)),
            .. fold
                .State.Transactions.Of(group)
                .SelectMany(static open => open.Records)
                .SelectMany(record => CursorRecords.RangesOf(record, group, includesCommits: true)),
        ];

    /// <summary>A Kafka consumer can read a partition without committing, so a missing offset proves no loss.</summary>
    private bool MayNeverCommit(GroupImage group, TopicImage topic) =>
        DeliveryPolicy.IsKafkaConsumer(metadata.Image, group)
        && !group.Declares(topic.Name)
        && metadata.Image.Offsets.Find(group.Id, partition) is null
        && !fold.State.Cursors.TryGet(group.Id, out _);
}
