using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>The backlog of each priority in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Group">The consumer group. Null if no group consumes the partition; all messages then count as ready.</param>
/// <param name="Priorities">The statistics, highest priority first. Empty if the partition leader did not respond.</param>
/// <param name="Error">Why the leader did not respond, or null if it did.</param>
public sealed record PriorityStatistics(PartitionName Partition, string? Group, IReadOnlyList<PriorityFigures> Priorities, string? Error);

/// <summary>The backlog of one priority.</summary>
/// <param name="Priority">The priority.</param>
/// <param name="Ready">The number of messages that are neither processed nor in flight.</param>
/// <param name="InFlight">The number of messages currently leased to consumers.</param>
/// <param name="DeliveredPerSecond">The delivery rate over the last ten seconds.</param>
public readonly record struct PriorityFigures(PriorityLane Priority, long Ready, int InFlight, double DeliveredPerSecond);
