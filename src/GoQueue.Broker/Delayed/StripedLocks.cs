namespace GoQueue.Broker.Delayed;

/// <summary>Striped async locks that serialize work per key. Unrelated keys may share a lock.</summary>
internal sealed class StripedLocks
{
    private const int Count = 64;

    private readonly SemaphoreSlim[] gates = [.. Enumerable.Range(0, Count).Select(static _ => new SemaphoreSlim(1, 1))];

    /// <summary>Acquires the locks for all keys, in a fixed order to avoid deadlock.</summary>
    /// <param name="things">Non-negative keys.</param>
    public async ValueTask<IDisposable> EnterAsync(IEnumerable<long> things)
    {
        SemaphoreSlim[] taken = [.. things.Select(static thing => thing % Count).Distinct().Order().Select(gate => gates[gate])];
        foreach (SemaphoreSlim gate in taken)
        {
            await gate.WaitAsync();
        }

        return new Entered(taken);
    }

    public ValueTask<IDisposable> EnterAllAsync() => EnterAsync(Enumerable.Range(0, Count).Select(static gate => (long)gate));

    private sealed class Entered(SemaphoreSlim[] taken) : IDisposable
    {
        public void Dispose() => Array.ForEach(taken, static gate => gate.Release());
    }
}
