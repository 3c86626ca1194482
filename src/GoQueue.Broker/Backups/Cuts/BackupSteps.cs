using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Error handling, retries and concurrency for the steps of a backup or restore.</summary>
internal static class BackupSteps
{
    /// <summary>With the doubling backoff, the attempts span about 6 seconds.</summary>
    private const int MaxAttempts = 8;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(50);

    /// <summary>Limits the retries after store failures, which can be slow and are retried at several levels.</summary>
    private static readonly TimeSpan MaxRetryTime = TimeSpan.FromSeconds(10);

    public static T OrThrow<T>(this Result<T> result) => result.IsOk ? result.Value : throw new BackupException(result.Error);

    public static void ThrowIfFailed(Error? error)
    {
        if (error is { Code: not ErrorCode.None } failure)
        {
            throw new BackupException(failure);
        }
    }

    public static async Task<Result<T>> CatchAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await step();
        }
        catch (BackupException failure)
        {
            return failure.Error;
        }
    }

    /// <summary>Runs an idempotent step, and retries it after transient errors.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> step, TimeProvider time, CancellationToken cancellationToken)
    {
        long? firstFailure = null;
        for (int attempt = 1; ; attempt++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Result<T> result = await CatchAsync(step);
            firstFailure ??= time.GetTimestamp();
            bool isStoreDown =
                result.Error.Code is ErrorCode.ObjectStoreUnavailable or ErrorCode.CorruptLog
                && time.GetElapsedTime(firstFailure.Value) > MaxRetryTime;
            if (result.IsOk || !IsTransient(result.Error.Code) || attempt == MaxAttempts || isStoreDown)
            {
                return result.OrThrow();
            }

            await Task.Delay(FirstBackoff * (1 << (attempt - 1)), time, cancellationToken);
        }
    }

    /// <summary>Runs a step for each item. After a failure, waits for the running steps and starts no others.</summary>
    public static Task ForEachAsync<T>(IEnumerable<T> items, int concurrency, Func<T, Task> step)
    {
        T[] all = [.. items];
        int next = -1;
        return TaskWaiting.AllAsync(
            Enumerable
                .Range(0, Math.Min(concurrency, all.Length))
                .Select(async _ =>
                {
                    try
                    {
                        while (Interlocked.Increment(ref next) is var at && at < all.Length)
                        {
                            await step(all[at]);
                        }
                    }
                    finally
                    {
                        Volatile.Write(ref next, all.Length);
                    }
                })
        );
    }

    /// <summary>A store can return wrong bytes once, so a checksum mismatch counts as transient.</summary>
    private static bool IsTransient(ErrorCode code) =>
        ErrorCodes.IsRetriable(code) || ErrorCodes.IsOutcomeUnknown(code) || code == ErrorCode.CorruptLog;
}
