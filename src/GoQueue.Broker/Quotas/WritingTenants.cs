namespace GoQueue.Broker.Quotas;

/// <summary>
/// Detects when several tenants write to this node's disk, so that large writes can be flushed in chunks. An fsync waits for all in-flight
/// writes, so a small batch would otherwise take as long as the largest. Thread-safe; costs one comparison per write.
/// </summary>
public sealed class WritingTenants(TimeProvider time)
{
    /// <summary>How long the disk counts as shared after a different tenant has written.</summary>
    public static readonly TimeSpan SharedWindow = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The chunk size. Its fsync is barely slower than a single message's; eight times this size takes four times as long.
    /// </summary>
    public const int PieceBytes = 64 << 10;

    private volatile string? latest;
    private long severalUntil;

    public bool AreSeveral => time.GetTimestamp() < Volatile.Read(ref severalUntil);

    /// <summary>Records that a tenant is about to write.</summary>
    /// <returns>How many bytes it may write between two flushes.</returns>
    public int RecordWrite(string writing)
    {
        if (latest != writing)
        {
            if (latest is not null)
            {
                Volatile.Write(ref severalUntil, time.GetTimestamp() + (long)(SharedWindow.TotalSeconds * time.TimestampFrequency));
            }

            latest = writing;
        }

        return AreSeveral ? PieceBytes : int.MaxValue;
    }
}
