using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <param name="Topics">At least one, unless members assign.</param>
/// <param name="Type">Exclusive or shared; of an existing group the same.</param>
/// <param name="SessionTimeout">Without a heartbeat for so long the member is out; null: 30 s. 1 s to 30 min.</param>
/// <param name="InstanceId">Of a static member, which gets its partitions back when it returns in time; null: none.</param>
/// <param name="ClientHost">Shown to operators.</param>
public sealed record JoinRequest(string Group, IReadOnlyList<string> Topics, GroupType Type, TimeSpan? SessionTimeout, string? InstanceId, string ClientHost)
{
    /// <summary>
    /// Chosen by the caller and said again when it repeats the request, by whatever node: then it gets the member that it has. 1 to 249 characters; null: a request that is not
    /// repeated.
    /// </summary>
    public string? JoinId { get; init; }

    /// <summary>Name and version of the client, such as <c>librdkafka/2.8.0</c>; shown to operators. Empty when it does not say.</summary>
    public string Client { get; init; } = string.Empty;

    /// <summary>It names no topics, and gets its work by <see cref="IGroupRequests.StepAsync"/>. All members of a group do so, or none.</summary>
    public bool IsAssignedByMembers { get; init; }

    /// <summary>Of a new group.</summary>
    public Assignor Assignor { get; init; } = Assignor.Sticky;

    /// <summary>Of a new group; null for none, and in an existing group for what it has.</summary>
    public GroupOrder? Order { get; init; }

    /// <summary>Of a new group.</summary>
    public GroupStart Start { get; init; } = GroupStart.Earliest;
}
