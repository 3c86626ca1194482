namespace GoQueue.Client;

internal static class CancellableWait
{
    /// <summary>Waits for work that continues if the caller cancels. A later failure of that work is not reported as unobserved.</summary>
    public static Task<T> WaitOrLeaveAsync<T>(this Task<T> work, CancellationToken cancellationToken) =>
        work.IsCompleted || !cancellationToken.CanBeCanceled ? work : WaitAsync(work, cancellationToken);

    private static async Task<T> WaitAsync<T>(Task<T> work, CancellationToken cancellationToken)
    {
        try
        {
            return await work.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = ObserveAsync(work);
            throw;
        }
    }

    private static async Task ObserveAsync(Task work) => await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
