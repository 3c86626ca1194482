using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Owned">The partitions that the member still owns; omitting one releases it (G2). Null means unchanged.</param>
public sealed record HeartbeatRequest(string Group, string Member, int Epoch, IReadOnlyList<TopicPartition>? Owned)
{
    /// <summary>
    /// How long to wait for an assignment that differs from <see cref="Owned"/>, capped at the heartbeat interval. Zero returns
    /// immediately.
    /// </summary>
    public TimeSpan MaxWait { get; init; }
}
