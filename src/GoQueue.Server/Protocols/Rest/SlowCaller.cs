namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// Disconnects clients that do not read their response within a timeout. Kestrel's minimum rate is disabled instead, because it applies to
/// all listeners and gives a stalled client more time for larger responses.
/// </summary>
internal static class SlowCaller
{
    /// <exception cref="OperationCanceledException">The client disconnected or timed out.</exception>
    public static ValueTask WaitForWriteAsync(
        HttpContext context,
        ValueTask<System.IO.Pipelines.FlushResult> writing,
        TimeSpan limit,
        TimeProvider time
    )
    {
        if (writing.IsCompletedSuccessfully && !writing.Result.IsCompleted)
        {
            return ValueTask.CompletedTask;
        }

        return new(WaitAsync(context, EndedAsync(writing.AsTask()), limit, time));

        static async Task EndedAsync(Task<System.IO.Pipelines.FlushResult> writing)
        {
            if ((await writing).IsCompleted)
            {
                throw new OperationCanceledException("the client disconnected");
            }
        }
    }

    /// <exception cref="OperationCanceledException">The client disconnected or timed out.</exception>
    public static ValueTask WaitForWriteAsync(HttpContext context, Task writing, TimeSpan limit, TimeProvider time) =>
        writing.IsCompletedSuccessfully ? ValueTask.CompletedTask : new(WaitAsync(context, writing, limit, time));

    private static async Task WaitAsync(HttpContext context, Task writing, TimeSpan limit, TimeProvider time)
    {
        try
        {
            await writing.WaitAsync(limit, time);
        }
        catch (TimeoutException slow)
        {
            context.Abort();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the write owns the buffers until it ends
            throw new OperationCanceledException("the client stopped reading for too long and was disconnected", slow);
        }
    }
}
