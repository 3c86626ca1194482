using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>
/// A member's request in a group with client-side assignment (docs/adr/0055). All steps are idempotent. Names are ASCII, and the data is
/// opaque to the broker.
/// </summary>
public abstract record RoundStep
{
    public const int MaxNameLength = 249;

    /// <summary>The size limit for one step's parts, and for all members' offers combined.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>The limit on parts per step, and on the total partitions in those parts.</summary>
    public const int MaxParts = 20_000;

    /// <summary>
    /// Joins the next round, like Kafka's JoinGroup. Completes when all members have joined; the leader then receives each member's data
    /// for the chosen protocol.
    /// </summary>
    /// <param name="Ticket">Stays the same across retries. A new ticket starts a new round.</param>
    /// <param name="Family">The protocol type, which all members must share.</param>
    /// <param name="Protocols">The supported protocols by name, in order of preference.</param>
    /// <param name="RebalanceTimeout">The rebalance timeout, in whole milliseconds.</param>
    public sealed record Offer(Guid Ticket, string Family, IReadOnlyList<RoundPart> Protocols, TimeSpan RebalanceTimeout) : RoundStep;

    /// <summary>Requests the member's assignment, like Kafka's SyncGroup. Completes when the leader has assigned.</summary>
    /// <param name="Shares">Assignments by member id. Used only if sent by the leader.</param>
    public sealed record Sync(int Generation, IReadOnlyList<RoundPart> Shares) : RoundStep;

    /// <summary>Checks whether the member's assignment is still current.</summary>
    public sealed record Check(int Generation) : RoundStep;

    /// <summary>
    /// Returns the protocol metadata of all members, followed by their assignments, if the coordinator has them. It does not count as a
    /// heartbeat. Requires format level 2.
    /// </summary>
    public sealed record Describe : RoundStep;
}

/// <summary>Named opaque data that members exchange.</summary>
public sealed record RoundPart(string Name, byte[] Data)
{
    /// <summary>In an assignment, the partitions for which the member may commit offsets.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];

    /// <summary>The size counted toward <see cref="RoundStep.MaxBytes"/>.</summary>
    public int Bytes => Name.Length + Data.Length;
}
