#pragma warning disable RS0030 // Only this class may call Task.WaitAsync and WhenAny; see the remarks.

namespace GoQueue.Core.Scheduling;

/// <summary>Waits for tasks with a timeout or cancellation. Only the wait ends early; the task keeps running.</summary>
/// <remarks>
/// Replaces <see cref="Task.WaitAsync(CancellationToken)"/>, <see cref="Task.WhenAny(Task, Task)"/> and Task.WhenAll in rings 0-2. Those
/// methods attach a continuation directly to the task. A source created with RunContinuationsAsynchronously runs such a continuation on the
/// thread pool, bypassing the waiter's synchronization context. In the simulator, the operating system would then decide when the waiter
/// resumes. These methods use an ordinary await, which resumes on the captured context.
/// </remarks>
public static class TaskWaiting
{
    /// <summary>The minimum timeout. Timers round shorter ones down to zero, which would make a caller spin until its deadline.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public static Task UnlessCancelledAsync(this Task task, CancellationToken cancellationToken) =>
        task.IsCompleted || !cancellationToken.CanBeCanceled ? task : ResumedAsync(task).WaitAsync(cancellationToken);

    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public static Task<T> UnlessCancelledAsync<T>(this Task<T> task, CancellationToken cancellationToken) =>
        task.IsCompleted || !cancellationToken.CanBeCanceled ? task : ResumedAsync(task).WaitAsync(cancellationToken);

    /// <exception cref="TimeoutException">The timeout expired first.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public static Task WithinAsync(this Task task, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken) =>
        task.IsCompleted ? task : ResumedAsync(task).WaitAsync(AtLeast(timeout), time, cancellationToken);

    /// <exception cref="TimeoutException">The timeout expired first.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public static Task<T> WithinAsync<T>(this Task<T> task, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken) =>
        task.IsCompleted ? task : ResumedAsync(task).WaitAsync(AtLeast(timeout), time, cancellationToken);

    /// <summary>
    /// Waits for the source, and completes it when the timeout expires or the token is cancelled. Use it for waits that usually end that
    /// way, where an exception would cost more than the wait.
    /// </summary>
    public static async Task CompletedAsync(
        this TaskCompletionSource source,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        if (timeout <= TimeSpan.Zero)
        {
            source.TrySetResult();
        }

        using CancellationTokenRegistration cancelled = cancellationToken.UnsafeRegister(Complete, source);
        using ITimer over = time.CreateTimer(Complete, source, timeout > Shortest ? timeout : Shortest, Timeout.InfiniteTimeSpan);
        await source.Task;
    }

    /// <summary>Completes when either task completes. It does not propagate a failure; the caller inspects the completed task.</summary>
    public static Task EitherAsync(Task one, Task other) => Task.WhenAny(ResumedAsync(one), ResumedAsync(other));

    /// <summary>
    /// Completes when all tasks have completed. It then throws the first failure in the order of the tasks, if there is one.
    /// </summary>
    public static Task AllAsync(IEnumerable<Task> tasks)
    {
        Task[] started = [.. tasks]; // Starts all tasks before awaiting any.
        return AwaitAllAsync(started);
    }

    private static async Task AwaitAllAsync(Task[] tasks)
    {
        System.Runtime.ExceptionServices.ExceptionDispatchInfo? failure = null;
        foreach (Task task in tasks)
        {
            try
            {
                await task;
            }
            catch (Exception cause)
            {
                failure ??= System.Runtime.ExceptionServices.ExceptionDispatchInfo.Capture(cause);
            }
        }

        failure?.Throw();
    }

    private static void Complete(object? source) => ((TaskCompletionSource)source!).TrySetResult();

    private static TimeSpan AtLeast(TimeSpan timeout) => timeout > TimeSpan.Zero && timeout < Shortest ? Shortest : timeout;

    // An await stays registered until its task completes, so every abandoned wait for a long-lived task would leak. Without a
    // synchronization context, the framework's methods wait for the task itself and unregister when the wait ends.
    private static Task ResumedAsync(Task task) => SynchronizationContext.Current is null ? task : AwaitAsync(task);

    private static Task<T> ResumedAsync<T>(Task<T> task) => SynchronizationContext.Current is null ? task : AwaitAsync(task);

    private static async Task AwaitAsync(Task task) => await task;

    private static async Task<T> AwaitAsync<T>(Task<T> task) => await task;
}
