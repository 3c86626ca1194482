using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>Cluster-wide statistics of consumer groups and topics, with one hour of history. Thread-safe.</summary>
public interface IMonitoringRequests
{
    /// <summary>Queries every node once. The partitions of a node that does not respond are reported as unavailable.</summary>
    /// <param name="topic">Restricts the result to this topic and the groups that consume it.</param>
    Task<ClusterStatistics> MeasureAsync(TopicId? topic, CancellationToken cancellationToken);

    /// <summary>Like <see cref="MeasureAsync"/>, for the topics of one group. Returns null if the group has been deleted.</summary>
    Task<GroupStatistics?> MeasureGroupAsync(GroupImage group, CancellationToken cancellationToken);

    /// <summary>Queries the leaders of one topic. Returns null if one of them runs a release that does not count ready messages.</summary>
    Task<QueueCounts?> CountAsync(GroupId group, TopicId id, CancellationToken cancellationToken);

    /// <summary>Returns whether the last sample lacks a schedule.</summary>
    bool IsDeleted(TopicId topic, string schedule);

    /// <summary>Returns the samples of the whole cluster, oldest first.</summary>
    IReadOnlyList<HistorySample> ClusterHistory();

    /// <summary>Returns the samples of a topic, summed over the selected groups.</summary>
    IReadOnlyList<HistorySample> TopicHistory(TopicId topic, Func<GroupId, bool> includes);

    /// <summary>Returns the samples of a group, summed over the included topics.</summary>
    IReadOnlyList<HistorySample> GroupHistory(GroupId group, Func<TopicId, bool> includes);
}
