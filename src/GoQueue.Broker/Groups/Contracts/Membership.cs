using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="HeartbeatInterval">How often the member must send heartbeats.</param>
/// <param name="Assignment">The initial assignment. Heartbeat responses may add partitions.</param>
public sealed record Membership(string Member, int Epoch, TimeSpan HeartbeatInterval, IReadOnlyList<TopicPartition> Assignment);
