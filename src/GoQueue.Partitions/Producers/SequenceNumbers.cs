namespace GoQueue.Partitions.Producers;

/// <summary>
/// Arithmetic of producer sequence numbers: 0 to 2^31-1, after which comes 0 again (semantics I1). Two numbers up to half the space apart
/// have an order; that is far beyond any number of batches in flight.
/// </summary>
internal static class SequenceNumbers
{
    /// <summary>The value for a batch without a sequence.</summary>
    public const int None = -1;

    /// <summary>The value for a marker after which the sequence continues instead of restarting at 0.</summary>
    public const int Kept = -2;

    /// <summary>The largest distance at which two sequences can be ordered.</summary>
    public const int HalfSpace = 1 << 30;

    /// <summary>The sequence <paramref name="count"/> steps after <paramref name="sequence"/>.</summary>
    public static int Add(int sequence, long count) => (int)((sequence + count) & int.MaxValue);

    /// <summary>Steps forward from <paramref name="from"/> to <paramref name="to"/>, 0 to 2^31-1.</summary>
    public static int Distance(int from, int to) => (to - from) & int.MaxValue;
}
