namespace GoQueue.Core;

/// <summary>The name of a node in its cluster: 1 to 64 characters from <c>[A-Za-z0-9._-]</c>.</summary>
public readonly record struct NodeId(string Value) : IComparable<NodeId>
{
    public int CompareTo(NodeId other) => string.CompareOrdinal(Value, other.Value);

    public override string ToString() => Value;
}
