namespace GoQueue.Client;

/// <summary>
/// One limit on the running handlers of several group consumers, which take turns. Give each consumer the same instance as its
/// <see cref="GroupConsumerOptions.SharedConcurrency"/>. This class is thread-safe.
/// </summary>
public sealed class SharedConcurrency
{
    /// <summary>Creates a limit of 1 to 10,000 handlers.</summary>
    public SharedConcurrency(int limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, 10_000);
        Limit = limit;
        Slots = new SemaphoreSlim(limit, limit);
    }

    /// <summary>The number of handlers that can run concurrently.</summary>
    public int Limit { get; }

    /// <summary>Serves its asynchronous waiters in order. Never disposed, because it has no wait handle.</summary>
    internal SemaphoreSlim Slots { get; }
}
