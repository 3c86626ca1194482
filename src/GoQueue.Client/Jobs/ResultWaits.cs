namespace GoQueue.Client;

/// <summary>Bounds the lookups of a client's result waits. Many waits take short turns. Thread-safe.</summary>
internal sealed class ResultWaits
{
    /// <summary>More lookups would keep the broker from serving other calls.</summary>
    public const int MaxLookups = 500;

    public const int TurnMillis = 2000;

    /// <summary>The remaining lookups stay available for short turns.</summary>
    private const int MaxLongPolls = 400;

    private const int LongPollMillis = 30_000;

    private readonly SemaphoreSlim lookups = new(MaxLookups);
    private int count; // in flight or queued

    /// <param name="lookUp">Takes the maximum duration of its long poll in milliseconds.</param>
    /// <param name="cancellationToken">Cancels the wait for the turn.</param>
    public async Task<T> TakeTurnAsync<T>(Func<int, Task<T>> lookUp, CancellationToken cancellationToken)
    {
        bool hasTurn = false;
        Interlocked.Increment(ref count);
        try
        {
            hasTurn = await lookups.WaitAsync(Timeout.Infinite, cancellationToken).ConfigureAwait(false);
            return await lookUp(Volatile.Read(ref count) > MaxLongPolls ? TurnMillis : LongPollMillis).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref count);
            if (hasTurn)
            {
                lookups.Release();
            }
        }
    }
}
