using GoQueue.Broker.Controller;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Replication;
using GoQueue.Threading;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>The node services that group deliveries depend on.</summary>
internal sealed class DeliveryServices(
    IMetadataLog metadata,
    BrokerEnvironment environment,
    IDeadLetters deadLetters,
    SplitParents parents,
    PoisonIsolation poison,
    PermitCoordinator permits,
    DeliveryNotices notices,
    ReplicaOptions options
)
{
    private long reports;

    public TimeProvider Time => environment.Time;

    public TaskObserver Tasks => environment.Tasks;

    /// <inheritdoc cref="BrokerEnvironment.ExpiryTime"/>
    public UnixMillis ExpiryTime => environment.ExpiryTime;

    public MemoryBudget Memory => environment.Memory;

    public MetadataImage Image => metadata.Image;

    public DeliveryNotices Notices => notices;

    public required MovedMessageIds MovedIds { get; init; }

    public ReleasedDeliveries Released { get; } = new();

    public FormatGate Formats { get; } = new(metadata, environment.Peers);

    public OffsetRegistry Offsets => metadata.Image.Offsets;

    public DeliveryMetrics Metrics => environment.Metrics.Groups;

    public DeliveryIds Ids { get; } = new(environment.NewId());

    public ConsumerLeases Consumers { get; } = new();

    public ActivityRegistry Activity { get; } = new(environment.Time);

    public TraceBuffer? Traces => environment.Traces;

    public IDeadLetters DeadLetters => deadLetters;

    public PoisonIsolation Poison => poison;

    public PermitCoordinator Permits => permits;

    public SplitParents Parents => parents;

    public ValueTask<Error?> CatchUpAsync(CancellationToken cancellationToken) => environment.CatchUpAsync(cancellationToken);

    public bool Has(DeliberateBugs bug) => options.Has(bug);

    /// <summary>The numbers are unique per node, because a delivery can be replaced within one leader epoch.</summary>
    public long NextReport() => Interlocked.Increment(ref reports);

    public bool IgnoresFilters(LeaderEpoch epoch) => options.Has(DeliberateBugs.ForgetFilter) && epoch.Value > 0;

    public bool IgnoresGroupLimits(LeaderEpoch epoch) => options.Has(DeliberateBugs.SkipPermits) && epoch.Value > 0;

    /// <summary>Waits until the local metadata includes every change that was committed before the call.</summary>
    public async ValueTask<Error?> ConfirmMetadataAsync()
    {
        try
        {
            return await environment
                .CatchUpAsync(CancellationToken.None)
                .AsTask()
                .WithinAsync(environment.Latency.Extend(PollBudget.Filter, roundTrips: 6), Time, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            return new Error(ErrorCode.MetadataUnavailable, "the partition leader cannot confirm that the group's filter is current");
        }
    }

    /// <summary>Whether a group that keeps the order of keys may read the partition.</summary>
    public async ValueTask<bool> MayBeginAsync(TopicPartition partition, GroupId group) =>
        options.Has(DeliberateBugs.PassOverParents) || await parents.AreDoneAsync(partition, group);

    /// <summary>Returns empty settings for a group that is not declared.</summary>
    public GroupSettings SettingsOf(GroupId group) =>
        metadata.Image.TryGetGroup(group, out GroupImage? image) ? image.Settings ?? GroupSettings.Empty : GroupSettings.Empty;

    /// <summary>
    /// Updates the local metadata if it lacks the group, so that the first poll of a new group already uses its settings.
    /// </summary>
    public ValueTask<Error?> LearnAsync(GroupId group) =>
        metadata.Image.TryGetGroup(group, out _) ? default : environment.CatchUpAsync(CancellationToken.None);

    /// <summary>Returns the settled ranges above the committed offset that a new leader starts with.</summary>
    public IReadOnlyList<OffsetRange> SettledOf(GroupCursor cursor) =>
        options.Has(DeliberateBugs.ForgetSettledMessages) ? [] : cursor.Settled;

    /// <summary>Returns the durable leases that a new leader starts with, except those of messages that were rejected meanwhile.</summary>
    public DurableLease[] LeasesOf(GroupCursor cursor) =>
        options.Has(DeliberateBugs.ForgetDurableLeases)
            ? []
            : [.. cursor.Leases.Where(lease => cursor.FailureOf(lease.Message) is not { Failures: >= DeliveryAttempts.Rejection })];

    /// <summary>Counts a consumer's leases on this node, and one more if a lease has just expired.</summary>
    public int CountRecentLeases(GroupId group, string consumer) =>
        Consumers.CountOf(group, consumer) + (poison.HasJustExpired(group, consumer, Time.GetElapsedTime(0)) ? 1 : 0);

    public GroupOrder OrderOf(GroupId group) => metadata.Image.TryGetGroup(group, out GroupImage? image) ? image.Order : GroupOrder.None;

    public void LogDeadLetterRejection(TopicPartition partition, string group, Error reason)
    {
        if (reason.Code != ErrorCode.ShuttingDown && metadata.Image.TryGetTopic(partition.Topic, out TopicImage? topic))
        {
            Log.LettersRefused(
                environment.Logger,
                DeliveryPolicy.DeadLetterTopicOf(metadata.Image, topic.Name, group),
                group,
                topic.Name,
                partition.Partition,
                reason
            );
        }
    }

    /// <summary>Whether the group is named after this dead-letter topic, or is not known on this node yet.</summary>
    public bool MayBeRedrive(TopicId topic, GroupId group) =>
        metadata.Image.TryGetTopic(topic, out TopicImage? deadLetters)
        && DeadLetterTopic.IsDeadLetterTopic(deadLetters.Name)
        && (!metadata.Image.TryGetGroup(group, out GroupImage? image) || image.Name == deadLetters.Name);

    /// <summary>Whether the group is exclusive and has no members.</summary>
    public bool IsVacant(GroupId group) =>
        metadata.Image.TryGetGroup(group, out GroupImage? image) && image is { Type: GroupType.Exclusive, Members.Count: 0 };

    public string NameOf(GroupId group) => metadata.Image.TryGetGroup(group, out GroupImage? image) ? image.Name : group.ToString();
}
