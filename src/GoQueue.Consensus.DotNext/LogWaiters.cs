namespace GoQueue.Consensus.DotNext;

/// <summary>Creates and completes the waits for the log.</summary>
internal static class LogWaiters
{
    public static void Complete(List<(long Index, TaskCompletionSource<long> Answer)> waiters, long upTo)
    {
        foreach ((long index, TaskCompletionSource<long> response) in waiters)
        {
            if (index <= upTo)
            {
                response.TrySetResult(index);
            }
        }

        waiters.RemoveAll(waiter => waiter.Answer.Task.IsCompleted || waiter.Index <= upTo);
    }

    public static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
