namespace GoQueue.Core;

/// <summary>
/// The key of an entry of long-pending state, ordered by the first number and then by the second. The component that owns the entry defines
/// their meaning.
/// </summary>
public readonly record struct PendingKey(long First, long Second) : IComparable<PendingKey>
{
    public static readonly PendingKey Lowest = new(long.MinValue, long.MinValue);

    public static readonly PendingKey Highest = new(long.MaxValue, long.MaxValue);

    public int CompareTo(PendingKey other) => First != other.First ? First.CompareTo(other.First) : Second.CompareTo(other.Second);

    public static bool operator <(PendingKey left, PendingKey right) => left.CompareTo(right) < 0;

    public static bool operator >(PendingKey left, PendingKey right) => left.CompareTo(right) > 0;

    public static bool operator <=(PendingKey left, PendingKey right) => left.CompareTo(right) <= 0;

    public static bool operator >=(PendingKey left, PendingKey right) => left.CompareTo(right) >= 0;

    public override string ToString() => $"{First}/{Second}";
}
