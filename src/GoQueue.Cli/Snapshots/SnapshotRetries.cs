using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Snapshots;

/// <summary>Keeps a long backup or restore running through leader changes and node restarts.</summary>
internal static class SnapshotRetries
{
    private const int MaxRestarts = 10;

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    /// <summary>Sends an idempotent request, and retries it after a transient error.</summary>
    public static async Task<TResponse> CallAsync<TRequest, TResponse>(
        Func<TRequest, CancellationToken, Task<TResponse>> call,
        TRequest request,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        long? firstFailure = null;
        while (true)
        {
            try
            {
                return await call(request, cancel);
            }
            catch (GoQueueException failure)
                when (IsTransient(failure.Code) && time.GetElapsedTime(firstFailure ??= time.GetTimestamp()) < RetryTimeout)
            {
                await Task.Delay(Backoff, time, cancel);
            }
        }
    }

    /// <summary>Runs the transfer of a partition, and runs it again if the broker cannot continue it.</summary>
    public static async Task TransferAsync(Func<Task> transfer)
    {
        for (int restarts = 0; ; restarts++)
        {
            try
            {
                await transfer();
                return;
            }
            catch (GoQueueException failure) when (failure.Code == ErrorCode.PreconditionFailed && restarts < MaxRestarts)
            {
                // The leader changed, retention deleted a segment, or a replica restarted.
            }
        }
    }

    private static bool IsTransient(ErrorCode code) =>
        code != ErrorCode.DiskFull && (ErrorCodes.IsRetriable(code) || ErrorCodes.IsOutcomeUnknown(code));
}
