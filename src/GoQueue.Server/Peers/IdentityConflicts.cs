namespace GoQueue.Server.Peers;

/// <summary>Records what contradicts this node's view of who is who, for health and readiness. Thread-safe.</summary>
internal sealed class IdentityConflicts(TimeProvider time, ILoggerFactory logging)
{
    /// <summary>A restarted node conflicts with the links of its previous process until they time out.</summary>
    public static readonly TimeSpan RestartOverlap = TimeSpan.FromSeconds(3);

    private const int MaxWarnings = 16;

    /// <summary>Longer than any interval at which a lasting conflict is reported again.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly SortedDictionary<string, (long First, long Last, TimeSpan Delay)> reported = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource<string> claimed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a node of another cluster has called this node as one of its members. The result names the caller.</summary>
    public Task<string> Claimed => claimed.Task;

    /// <summary>Why this node takes no part in its cluster, with the remedy; null if it does.</summary>
    public string? Exclusion
    {
        get => Volatile.Read(ref field);
        set
        {
            if (Interlocked.Exchange(ref field, value) != value && value is not null)
            {
                Log.Excluded(logging.CreateLogger("GoQueue.Peers"), value);
                Displaced?.Invoke();
            }
        }
    }

    /// <summary>Whether most peers that respond know another process as this node.</summary>
    public bool IsRejected
    {
        get => Volatile.Read(ref field);
        set
        {
            if (!Interlocked.Exchange(ref field, value) && value)
            {
                Displaced?.Invoke();
            }
        }
    }

    /// <summary>Whether the cluster would never see a message that this node acknowledges.</summary>
    public bool IsDisplaced => IsRejected || Exclusion is not null;

    /// <summary>Called when <see cref="IsDisplaced"/> gains a cause.</summary>
    public Action? Displaced { get; set; }

    public void Claim(string caller) => claimed.TrySetResult(caller);

    /// <param name="delay">How long the conflict must last before it becomes a warning.</param>
    public void Report(string warning, TimeSpan delay = default)
    {
        long now = time.GetTimestamp();
        lock (gate)
        {
            RemoveExpired();
            bool isKnown = reported.TryGetValue(warning, out (long First, long Last, TimeSpan Delay) known);
            if (isKnown || reported.Count < MaxWarnings)
            {
                reported[warning] = (isKnown ? known.First : now, now, delay);
            }
        }
    }

    public string[] Warnings()
    {
        lock (gate)
        {
            RemoveExpired();
            return
            [
                .. reported
                    .Where(one => time.GetElapsedTime(one.Value.First, one.Value.Last) >= one.Value.Delay)
                    .Select(static one => one.Key),
            ];
        }
    }

    private void RemoveExpired() =>
        Array.ForEach([.. reported.Where(one => time.GetElapsedTime(one.Value.Last) > Lifetime)], one => reported.Remove(one.Key));
}
