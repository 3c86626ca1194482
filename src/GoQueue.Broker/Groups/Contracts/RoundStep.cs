using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>What a member says in a group whose members assign the work themselves (docs/adr/0055). Each may be repeated. Names are ASCII; the data means nothing to the broker.</summary>
public abstract record RoundStep
{
    public const int MaxNameLength = 249;

    /// <summary>Of the parts of one step, and of the offers of all members.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>Of one step, and of the partitions in all of them.</summary>
    public const int MaxParts = 20_000;

    /// <summary>The member takes part in the next round. Done when all do: the leader is told what each offered for the protocol.</summary>
    /// <param name="Ticket">The same as long as it waits; another one begins another round.</param>
    /// <param name="Family">Of its protocols; the same for all members.</param>
    /// <param name="Protocols">By their names, the one that it likes best first.</param>
    /// <param name="Patience">How long others are waited for, whole milliseconds.</param>
    public sealed record Offer(Guid Ticket, string Family, IReadOnlyList<RoundPart> Protocols, TimeSpan Patience) : RoundStep;

    /// <summary>The member asks for its share. Done when the leader has assigned.</summary>
    /// <param name="Shares">By the ids of members; only the leader's count.</param>
    public sealed record Sync(int Generation, IReadOnlyList<RoundPart> Shares) : RoundStep;

    /// <summary>The member asks whether its share still holds.</summary>
    public sealed record Check(int Generation) : RoundStep;
}

/// <summary>Something that members tell each other.</summary>
public sealed record RoundPart(string Name, byte[] Data)
{
    /// <summary>Of a share: the member may commit positions there.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];

    /// <summary>What it counts for against <see cref="RoundStep.MaxBytes"/>.</summary>
    public int Bytes => Name.Length + Data.Length;
}
