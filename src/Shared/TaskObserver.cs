using System.Diagnostics;
using System.Diagnostics.Metrics;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Threading;

// Logs and counts the exceptions of tasks that no caller awaits. Thread-safe.
internal readonly partial struct TaskObserver(ILogger logger, Counter<long>? failures)
{
    // Tests subscribe to this listener, and fail on each exception that it reports.
    private static readonly DiagnosticListener Listener = new("GoQueue.Tasks");

    // Called when an observed task fails or is cancelled. It may run under any lock.
    public Action? Interrupted { get; init; }

    // Allocates nothing if the task has already succeeded.
    public void Observe(Task task, string name)
    {
        if (!task.IsCompletedSuccessfully)
        {
            Attach(this, task, name);
        }
    }

    public void Observe<T>(ValueTask<T> task, string name)
    {
        if (!task.IsCompletedSuccessfully)
        {
            Attach(this, task.AsTask(), name);
        }
    }

    // Reports an exception that a loop has caught in order to continue.
    public void Report(Exception failure, string name)
    {
        if (IsShutdown(failure))
        {
            Log.Stopped(logger, failure, name);
            return;
        }

        Log.Failed(logger, failure, name);
        Count(failure, name);
    }

    // Like Report, for an exception that the caller logs.
    public void Count(Exception failure, string name)
    {
        if (IsShutdown(failure))
        {
            return;
        }

        failures?.Add(1);
        if (failure is not (IOException or VirtualCrashException)) // a disk failure is not a bug
        {
            Listener.Write(name, failure);
        }
    }

    // A node that stops, or loses a partition, cancels and disposes what its tasks still use.
    private static bool IsShutdown(Exception failure) => failure is OperationCanceledException or ObjectDisposedException;

    // Unlike an await, this continuation schedules nothing for a task that succeeds.
    private static void Attach(TaskObserver observer, Task task, string name) =>
        _ = task.ContinueWith(
            ended => observer.OnInterrupted(ended, name),
            CancellationToken.None,
            TaskContinuationOptions.NotOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );

    private void OnInterrupted(Task task, string name)
    {
        Interrupted?.Invoke();
        foreach (Exception failure in task.Exception?.InnerExceptions ?? Enumerable.Empty<Exception>())
        {
            Report(failure, name);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(2900, LogLevel.Error, "A background task failed: {Work}")]
        public static partial void Failed(ILogger logger, Exception failure, string work);

        [LoggerMessage(2901, LogLevel.Debug, "A background task stopped early: {Work}")]
        public static partial void Stopped(ILogger logger, Exception failure, string work);
    }
}
