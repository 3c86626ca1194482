using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Assignment">What the member may read.</param>
/// <param name="Revoked">What it is to stop reading, and to leave out of its next heartbeat once it has committed.</param>
public sealed record HeartbeatResult(int Epoch, IReadOnlyList<TopicPartition> Assignment, IReadOnlyList<TopicPartition> Revoked);
