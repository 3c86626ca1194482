using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="Owned">What the member reads now: a partition that it no longer names is given back (G2). Null: as before.</param>
public sealed record HeartbeatRequest(string Group, string Member, int Epoch, IReadOnlyList<TopicPartition>? Owned)
{
    /// <summary>
    /// How long the answer may wait for the assignment to become another than <see cref="Owned"/>; at most the heartbeat interval counts. Zero answers at once.
    /// </summary>
    public TimeSpan MaxWait { get; init; }
}
