namespace GoQueue.Client;

internal static class BackgroundCancellation
{
    /// <summary>
    /// Cancels without running the callbacks on this thread, because the caller may hold locks. The owner may have disposed the source.
    /// </summary>
    public static void CancelInBackground(this CancellationTokenSource source)
    {
        // A disposed source returns a faulted task, which must not be reported as unobserved.
        _ = source.CancelAsync().Exception;
    }
}
