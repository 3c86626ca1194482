using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <param name="Groups">Ordered by name.</param>
/// <param name="Partitions">The partitions whose leader responded.</param>
public sealed record ClusterStatistics(
    IReadOnlyList<GroupStatistics> Groups,
    IReadOnlyDictionary<TopicPartition, PartitionStatistics> Partitions
);

/// <param name="Messages">The number of retained messages.</param>
/// <param name="Published">The number of messages since the partition was created.</param>
public sealed record PartitionStatistics(int Partition, long Start, long End, long Messages, long Published, long SizeBytes);

/// <param name="Consumers">The consumers that hold leases or made a request in the last five minutes, ordered by name.</param>
public sealed record GroupStatistics(
    GroupImage Group,
    IReadOnlyList<SubscriptionStatistics> Topics,
    IReadOnlyList<ConsumerStatistics> Consumers
)
{
    /// <summary>The members of an exclusive group, or the consumers of a shared group that made a request in the last minute.</summary>
    public int ActiveConsumers =>
        Group.Type == GroupType.Exclusive ? Group.Members.Count : UnlistedConsumers + Consumers.Count(static one => one.IsActive);

    /// <summary>The active consumers of a periodic sample, which counts them without listing them.</summary>
    internal int UnlistedConsumers { get; init; }

    public ActivityState Activity =>
        Topics.Any(IsStalled) ? ActivityState.Stalled
        : ActiveConsumers > 0 || Topics.Any(topic => topic.Trend.Rates.Acknowledged > 0 || HasRunningJobs(topic)) ? ActivityState.Active
        : ActivityState.Idle;

    /// <summary>A live shared group may legitimately make no progress during a long job or a retry backoff.</summary>
    private bool IsStalled(SubscriptionStatistics topic)
    {
        bool isWorking = HasRunningJobs(topic) || (Group.Type == GroupType.Shared && ActiveConsumers > 0);
        bool hasWork =
            topic.Counts.ReadyAgeMillis >= MonitoringHistory.Window.TotalMilliseconds || topic.InFlight > 0 || topic.Lag > topic.Counts.Lag;
        bool isFailing = topic.Trend.HasManyFailures || (topic.Trend.Rates.Failed > 0 && (topic.Counts.Retrying > 0 || hasWork));
        return topic.Trend.MakesNoProgress && !Group.IsPaused && (isFailing || topic.IsOverdue || (hasWork && !isWorking));
    }

    /// <summary>The leases of an exclusive group never expire, so they do not show that a consumer is alive.</summary>
    private bool HasRunningJobs(SubscriptionStatistics topic) => Group.Type == GroupType.Shared && topic.InFlight > 0;
}

/// <summary>A group's backlog in one topic.</summary>
/// <param name="UnavailablePartitions">Partitions for which only the last known counts are included.</param>
public sealed record SubscriptionStatistics(TopicImage Topic, long Lag, long InFlight, int UnavailablePartitions)
{
    /// <summary>The wait after which a message needs attention, as in the alert GoQueueJobsWaiting.</summary>
    private const long MaxWaitMillis = 600_000;

    public LagTrend Trend { get; init; }

    /// <summary>Excludes the partitions whose leader runs release 0.3.0 or earlier.</summary>
    public QueueCounts Counts { get; init; }

    /// <summary>The dead letters that were neither redriven nor discarded.</summary>
    public long Dead { get; init; }

    public bool IsOverdue => Math.Max(Counts.ReadyAgeMillis, Trend.Blocked.TotalMilliseconds) > MaxWaitMillis;
}

/// <param name="Rates">Averages over the last minute.</param>
/// <param name="MakesNoProgress">Messages have been waiting for at least a minute, and none was acknowledged in that time.</param>
/// <param name="IsFallingBehind">The lag grew in each of the last two minutes, by at least a tenth of the published messages.</param>
public readonly record struct LagTrend(MessageRates Rates, bool MakesNoProgress, bool IsFallingBehind)
{
    /// <inheritdoc cref="QueueProgress.IsFailing"/>
    public bool IsFailing { get; init; }

    /// <summary>Like <see cref="IsFailing"/>, without a minimum duration.</summary>
    public bool HasManyFailures { get; init; }

    /// <inheritdoc cref="QueueProgress.Blocked"/>
    public TimeSpan Blocked { get; init; }
}

public enum ActivityState
{
    /// <summary>No consumer is running.</summary>
    Idle = 0,

    Active = 1,

    /// <summary>Messages are waiting, and the consumers are absent, stuck or failing.</summary>
    Stalled = 2,
}
