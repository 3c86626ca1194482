namespace GoQueue.Cli.Consume;

/// <summary>Helpers for enumerating messages that may not have arrived yet.</summary>
internal static class MessageEnumeration
{
    /// <summary>Advances the enumerator. If it must wait, calls <paramref name="show"/> to flush the output.</summary>
    /// <param name="messages">The enumerator to advance.</param>
    /// <param name="show">Called once, while the next message is awaited.</param>
    /// <param name="reading">Ends the wait.</param>
    public static async ValueTask<bool> NextAsync<T>(this IAsyncEnumerator<T> messages, Action show, CancellationTokenSource reading)
    {
        ValueTask<bool> next = messages.MoveNextAsync();
        if (next.IsCompleted)
        {
            return await next;
        }

        Task<bool> waiting = next.AsTask();
        try
        {
            show();
        }
        catch
        {
            // Disposing an enumerator during MoveNextAsync throws, which would hide the original exception.
            await reading.CancelAsync();
            await ((Task)waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        return await waiting;
    }
}
