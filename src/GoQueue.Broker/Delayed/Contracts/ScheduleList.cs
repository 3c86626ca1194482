using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <param name="Schedules">Ordered by name.</param>
/// <param name="Unavailable">The partitions whose schedules are missing.</param>
public sealed record ScheduleList(ScheduleDescription[] Schedules, IReadOnlyList<TopicPartition> Unavailable);
