using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="HeartbeatInterval">How often the member is to be heard of.</param>
/// <param name="Assignment">What it may read now; more may come with a heartbeat.</param>
public sealed record Membership(string Member, int Epoch, TimeSpan HeartbeatInterval, IReadOnlyList<TopicPartition> Assignment);
