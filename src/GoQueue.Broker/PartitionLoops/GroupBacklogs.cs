using GoQueue.Broker.Cursors;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Replication;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Finds the oldest messages of a partition that its groups still need. Used only on the partition loop.</summary>
internal sealed class GroupBacklogs(
    TopicPartition partition,
    PartitionLog log,
    PartitionFold fold,
    IMetadataLog metadata,
    BrokerEnvironment environment
)
{
    private volatile bool areAwaited;
    private volatile bool isKafkaSlowest;

    public TopicReaders Readers { get; } = new(partition, metadata, environment.Time);

    /// <summary>The result of the last <see cref="Measure"/>.</summary>
    public Offset FirstUnsettled { get; private set; } = Offset.Zero;

    /// <summary>Whether retention would delete messages if the groups had settled them. Thread-safe.</summary>
    public bool AreAwaited
    {
        get => areAwaited;
        set => areAwaited = value;
    }

    /// <summary>Whether the first unsettled message is that of a Kafka group. Thread-safe.</summary>
    public bool IsKafkaSlowest => isKafkaSlowest;

    public string NameOfTopic =>
        metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic) ? topic.Name : partition.Topic.ToString();

    /// <summary>An application can also give one of its own topics the name of a dead-letter topic.</summary>
    public bool ReceivesDeadLetters => DeadLetterSettings.SourcesOf(metadata.Image, NameOfTopic).Any();

    /// <inheritdoc cref="TopicReaders.Find"/>
    public List<TopicReader> FindReaders() => Readers.Find(fold.State, log.EndOffset);

    /// <summary>Returns the offset below which every group has settled all messages. The settlements may not be committed yet.</summary>
    public Offset FindSettledEnd(PartitionLoopOptions options, ReplicaStatus status) =>
        Measure(options, status) is { IsDeclared: true, First: var first } ? Readers.LimitToKnown(first, fold.State) : Offset.Zero;

    /// <summary>Finds the first unsettled message, and whether any group is declared. Without a group, every message is unsettled.</summary>
    public (Offset First, TopicReader Slowest, bool IsDeclared) Measure(PartitionLoopOptions options, ReplicaStatus status)
    {
        List<TopicReader> groups = FindReaders();
        groups.RemoveAll(reader => HasLeft(reader, options));
        Offset end = Offset.Max(status.StableEnd, status.PromisedStart);
        FirstUnsettled = KeepAll(groups, options) ? GroupBacklog.OfAll(fold.State).First(status.PromisedStart, end) : end;
        TopicReader slowest = default;
        foreach (TopicReader reader in groups)
        {
            Offset from =
                options.Replica.Has(DeliberateBugs.DeleteUnsettled) && reader.Cursor.Settled is [.., var last]
                    ? last.End
                    : status.PromisedStart;
            if (new GroupBacklog(fold.State, reader.Cursor).First(from, end) is var first && first < FirstUnsettled)
            {
                FirstUnsettled = first;
                slowest = reader;
            }
        }

        isKafkaSlowest = slowest.Group is { } group && DeliveryPolicy.IsKafkaConsumer(metadata.Image, group);
        return (FirstUnsettled, slowest, groups.Exists(static reader => reader.IsDeclared));
    }

    /// <summary>Returns whether every message is pending, whatever these groups have settled.</summary>
    public bool KeepAll(List<TopicReader> groups, PartitionLoopOptions options) =>
        groups.Count == 0 || (AwaitsFirstRedrive(groups) && (options.Topic.KeepUnsettled || ReceivesDeadLetters));

    /// <summary>Returns the first offset from which some group has settled nothing. It disregards the pending messages before it.</summary>
    public (Offset Offset, TopicReader Reader) FindFrontier(PartitionLoopOptions options, ReplicaStatus status)
    {
        List<TopicReader> groups = FindReaders().FindAll(reader => !HasLeft(reader, options));
        return KeepAll(groups, options)
            ? default
            : groups.Select(one => (Offset: FrontierOf(one.Cursor), one)).MinBy(static one => one.Offset);

        Offset FrontierOf(GroupCursor cursor) =>
            new GroupBacklog(fold.State, cursor).First(cursor.Settled is [.., var last] ? last.End : Offset.Zero, status.StableEnd);
    }

    /// <summary>
    /// Stops compaction at the first message that waits for its dead letter or has a durable lease. A dead-letter topic stops at the first
    /// pending one, because dead letters with the same key are different failures.
    /// </summary>
    public Offset LimitCompaction(Offset end)
    {
        end = ReceivesDeadLetters ? FirstPending(log.FirstRetained, end) : end;
        foreach ((_, GroupCursor cursor) in fold.State.Cursors.All)
        {
            UnixMillis now = UnixMillis.From(environment.Time);
            end = cursor
                .Failures.Where(static run => run.Failures >= FailedMessages.RejectionFlag)
                .Select(static run => run.First)
                .Concat(cursor.Leases.Where(lease => lease.ExpiresAt > now).Select(static lease => lease.Message))
                .Where(message => message >= log.FirstRetained)
                .Append(end)
                .Min();
        }

        return end;
    }

    /// <summary>Returns the first offset whose message a group would still dead-letter after its TTL, or null.</summary>
    public Offset? FindFirstToDeadLetter(Offset end) =>
        metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic) && topic.Settings.DeadLetterExpired
            ? FindReaders()
                .Where(one =>
                    one.Group is { } group
                    && !DeliveryPolicy.IsKafkaConsumer(metadata.Image, group)
                    && DeliveryPolicy.ProtectsRetries(group, topic)
                )
                .Min(one => (Offset?)new GroupBacklog(fold.State, one.Cursor).First(log.FirstRetained, end))
            : null;

    /// <summary>Returns the first dead letter of a range that is neither redriven nor discarded, or the end of the range.</summary>
    public Offset FirstPending(Offset from, Offset end) =>
        metadata.Image.TryGetGroup(NameOfTopic, out GroupImage? group) && fold.State.Cursors.TryGet(group.Id, out GroupCursor? cursor)
            ? new GroupBacklog(fold.State, cursor).First(from, end)
            : GroupBacklog.OfAll(fold.State).First(from, end);

    /// <summary>
    /// The redrive group of a dead-letter topic has no offset before the first redrive or discard. Until then every message is pending,
    /// whatever other groups have settled.
    /// </summary>
    public bool AwaitsFirstRedrive(List<TopicReader> groups)
    {
        string topic = NameOfTopic;
        return DeadLetterTopic.IsDeadLetterTopic(topic) && !groups.Exists(reader => reader.Group?.Name == topic);
    }

    /// <summary>Returns whether a group is abandoned or is declared with other topics only. Its backlog does not hold retention.</summary>
    public bool HasLeft(TopicReader reader, PartitionLoopOptions options) =>
        reader is { IsDeclared: false, Group.Settings.Topics.Count: > 0 } || IsAbandoned(reader.Group, options.GroupIdleRetention);

    /// <summary>Such a group is deleted once the messages that it has settled are gone, so it must not keep those messages.</summary>
    private bool IsAbandoned(GroupImage? group, TimeSpan idleRetention) =>
        group is { Members.Count: 0, Settings: null or { ExpiresWhenIdle: true } }
        && UnixMillis.From(environment.Sessions ?? environment.Time).Value - group.LastUsed.Value > idleRetention.TotalMilliseconds
        && !RedriveGroups.Includes(metadata.Image, group.Name);
}
