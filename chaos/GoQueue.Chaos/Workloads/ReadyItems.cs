namespace GoQueue.Chaos.Workloads;

/// <summary>Drains all ready items of an async source, so that a periodic reader keeps up at any rate. Not thread-safe.</summary>
internal sealed class ReadyItems<T>(IAsyncEnumerator<T> source)
{
    private Task<bool>? next;

    /// <summary>The source has no more.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>
    /// Waits for the first item, then takes those that are there already. Nothing when none comes in time, or at the end.
    /// </summary>
    /// <param name="timeout">The timeout for the first item.</param>
    /// <param name="take">Called for each item before the source advances. Returns the item's size.</param>
    /// <param name="most">The limit on the total size returned by <paramref name="take"/>. The last item may exceed it.</param>
    /// <returns>How much was taken.</returns>
    public async Task<int> TakeAsync(TimeSpan timeout, Func<T, int> take, int most)
    {
        next ??= source.MoveNextAsync().AsTask();
        await Task.WhenAny(next, Task.Delay(timeout, CancellationToken.None));
        int taken = 0;
        while (next is { IsCompleted: true } && taken < most)
        {
            if (taken > 0 && !next.IsCompletedSuccessfully)
            {
                break; // the next call reports the failure
            }

            HasEnded = !await next;
            if (HasEnded)
            {
                break;
            }

            taken += take(source.Current);
            next = source.MoveNextAsync().AsTask();
        }

        return taken;
    }

    /// <summary>Waits for the pending read of a cancelled source.</summary>
    public async Task EndAsync()
    {
        if (next is not null)
        {
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
