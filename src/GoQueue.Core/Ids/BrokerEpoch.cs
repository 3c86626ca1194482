namespace GoQueue.Core;

/// <summary>
/// Identifies one registration of a broker by the metadata version that the registration created. A restarted broker has a higher epoch, so
/// information about its earlier registration is recognised as stale (docs/internals/rules.md R6, L3). The lowest valid epoch is 1.
/// </summary>
public readonly record struct BrokerEpoch(long Value) : IComparable<BrokerEpoch>
{
    /// <summary>The broker has never registered, or its epoch is unknown.</summary>
    public static readonly BrokerEpoch None = new(0);

    public bool IsNone => Value <= 0;

    public int CompareTo(BrokerEpoch other) => Value.CompareTo(other.Value);

    public static bool operator <(BrokerEpoch left, BrokerEpoch right) => left.Value < right.Value;

    public static bool operator >(BrokerEpoch left, BrokerEpoch right) => left.Value > right.Value;

    public static bool operator <=(BrokerEpoch left, BrokerEpoch right) => left.Value <= right.Value;

    public static bool operator >=(BrokerEpoch left, BrokerEpoch right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString();
}
