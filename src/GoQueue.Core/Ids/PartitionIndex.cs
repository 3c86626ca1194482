namespace GoQueue.Core;

/// <summary>The number of a partition within its topic, starting at 0.</summary>
public readonly record struct PartitionIndex(int Value) : IComparable<PartitionIndex>
{
    public int CompareTo(PartitionIndex other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}
