namespace GoQueue.Core;

/// <summary>
/// The version of a partition's metadata. It starts at 0 and is incremented by every change of the leader, replicas, ISR or ELR. A change
/// carries the epoch that it was based on, and is rejected if another change was applied first (docs/internals/rules.md R6).
/// </summary>
public readonly record struct PartitionEpoch(int Value) : IComparable<PartitionEpoch>
{
    public static readonly PartitionEpoch Zero = new(0);

    public PartitionEpoch Next => new(checked(Value + 1));

    public int CompareTo(PartitionEpoch other) => Value.CompareTo(other.Value);

    public static bool operator <(PartitionEpoch left, PartitionEpoch right) => left.Value < right.Value;

    public static bool operator >(PartitionEpoch left, PartitionEpoch right) => left.Value > right.Value;

    public static bool operator <=(PartitionEpoch left, PartitionEpoch right) => left.Value <= right.Value;

    public static bool operator >=(PartitionEpoch left, PartitionEpoch right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString();
}
