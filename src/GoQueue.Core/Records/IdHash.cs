namespace GoQueue.Core.Records;

/// <summary>
/// A 95-bit hash that represents a message id in the deduplication index. With ten million stored ids, about one in 10^21 new ids is
/// wrongly treated as a duplicate.
/// </summary>
public readonly record struct IdHash(uint High, long Low)
{
    /// <summary>Marks a message without an id. No id hashes to this value.</summary>
    public static readonly IdHash None;

    /// <summary>
    /// Marks a record that belongs to the next record and is dropped if that record is a duplicate. No id hashes to this value.
    /// </summary>
    public static readonly IdHash OfNext = new(0, 1);

    public bool IsNone => High == 0 && Low == 0;

    public static IdHash Of(ReadOnlySpan<byte> id)
    {
        (ulong low, ulong high) = Murmur3.Hash128(id);
        return new IdHash((uint)high | 1, (long)low);
    }
}
