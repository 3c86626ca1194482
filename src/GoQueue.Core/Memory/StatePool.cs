namespace GoQueue.Core;

/// <summary>
/// The part of a <see cref="MemoryBudget"/> for one kind of long-lived state (docs/adr/0090). Its holders report their sizes, and stop
/// growing or write to disk when the pool is nearly full. Thread-safe.
/// </summary>
public sealed class StatePool(long maxBytes)
{
    private long used;
    private int holders;

    public long MaxBytes => maxBytes;

    public long UsedBytes => Volatile.Read(ref used);

    /// <summary>An equal part for each holder.</summary>
    public long FairShare => maxBytes / Math.Max(1, Volatile.Read(ref holders));

    /// <summary>
    /// Returns whether a holder of this size may grow. The limit is a multiple of the free space, so the largest holders stop first.
    /// A holder far below its fair share never stops.
    /// </summary>
    public bool MayGrow(long bytes) => bytes <= FairShare / 8 || bytes / 8 < maxBytes - UsedBytes;

    /// <summary>Records the size of a holder. Zero removes the holder.</summary>
    /// <param name="reported">The holder's last size. Calls with the same variable must not overlap.</param>
    public void Report(ref long reported, long bytes)
    {
        if (bytes != reported)
        {
            Interlocked.Add(ref used, bytes - reported);
            Interlocked.Add(ref holders, Math.Sign(bytes) - Math.Sign(reported));
            reported = bytes;
        }
    }
}
