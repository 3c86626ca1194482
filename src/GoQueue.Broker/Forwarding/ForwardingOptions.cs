namespace GoQueue.Broker.Forwarding;

/// <summary>Limits for forwarded requests. The option catalogue documents the units, the defaults and their rationale.</summary>
public sealed record ForwardingOptions
{
    /// <summary>Maximum in-flight requests to other nodes. Further requests fail with Overloaded.</summary>
    public int MaxRequests { get; init; } = 512;

    /// <summary>
    /// Maximum in-flight batch bytes, applied separately to sent and received requests. Further requests fail with Overloaded.
    /// </summary>
    public long MaxBytes { get; init; } = 64L << 20;

    /// <summary>The response timeout, in addition to any long-poll time.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a request that was definitely not handled is retried while waiting for a leader.</summary>
    public TimeSpan LeaderWait { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Longest wait of a forwarded long poll; the caller asks again after it.</summary>
    public static readonly TimeSpan MaxPoll = TimeSpan.FromSeconds(30);
}
