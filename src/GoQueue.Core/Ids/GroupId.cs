namespace GoQueue.Core;

/// <summary>
/// The id of a consumer group. A group that is deleted and re-created with the same name gets a new id, so it inherits no state.
/// </summary>
public readonly record struct GroupId(Guid Value) : IComparable<GroupId>
{
    public int CompareTo(GroupId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString("n");
}
