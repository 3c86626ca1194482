namespace GoQueue.Core;

/// <summary>
/// A closed range of 32-bit key hashes, <c>[First, Last]</c>. The ranges of a topic's partitions cover the hash space without overlap. A
/// key therefore belongs to exactly one partition, and splitting a range moves no keys of other ranges (docs/internals/rules.md Z1, Z2).
/// </summary>
public readonly record struct HashRange(uint First, uint Last)
{
    public static readonly HashRange All = new(0, uint.MaxValue);

    public bool Contains(uint hash) => hash >= First && hash <= Last;

    /// <summary>
    /// Returns range number <paramref name="index"/> of <paramref name="count"/> equal ranges, whose sizes differ by at most one.
    /// </summary>
    public static HashRange Equal(int index, int count)
    {
        Invariant.Check(count > 0 && index >= 0 && index < count, "a range index lies inside its count");
        ulong space = 1UL << 32;
        ulong first = space * (ulong)index / (ulong)count;
        ulong end = space * ((ulong)index + 1) / (ulong)count;
        return new HashRange((uint)first, (uint)(end - 1));
    }
}
