using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Assignment">The partitions that the member may consume.</param>
/// <param name="Revoked">The partitions that the member must stop consuming, commit, and then omit from its heartbeats.</param>
public sealed record HeartbeatResult(int Epoch, IReadOnlyList<TopicPartition> Assignment, IReadOnlyList<TopicPartition> Revoked);
