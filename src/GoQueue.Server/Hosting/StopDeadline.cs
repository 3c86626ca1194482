using GoQueue.Server.Observability;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Ends the process when a shutdown overruns <c>shutdown-timeout</c>, whichever task is stuck. Only the fsync of the partition logs is
/// never interrupted. The deadline runs on its own thread, so that a starved thread pool cannot delay it.
/// </summary>
internal sealed class StopDeadline : IDisposable
{
    /// <summary>How long the remaining steps may take after the logs were closed late.</summary>
    private static readonly TimeSpan AfterLogs = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource finished = new();
    private readonly CancellationTokenRegistration registration;
    private volatile NodeState? state;

    /// <param name="exit">Ends the process with an exit code.</param>
    /// <param name="stopping">Starts the timeout.</param>
    public StopDeadline(TimeSpan timeout, ILogger log, Action<int> exit, CancellationToken stopping)
    {
        registration = stopping.Register(() =>
            new Thread(() => Run(timeout, log, exit)) { IsBackground = true, Name = "shutdown" }.Start()
        );
    }

    /// <summary>Names the node whose logs must be closed before the process ends.</summary>
    public void Watch(NodeState node) => state = node;

    /// <summary>Reports that the shutdown is complete.</summary>
    public void Dispose()
    {
        registration.Dispose();
        finished.TrySetResult();
    }

    private void Run(TimeSpan timeout, ILogger log, Action<int> exit)
    {
        if (finished.Task.Wait(timeout))
        {
            return;
        }

        // A node that is only slow reaches its logs within this wait, because every earlier step has given up by now.
        if (state?.ClosingLogs is null && finished.Task.Wait(AfterLogs))
        {
            return;
        }

        Task? closing = state?.ClosingLogs;
        if (closing is not null && (Task.WaitAny(finished.Task, closing) == 0 || finished.Task.Wait(AfterLogs)))
        {
            return;
        }

        Log.StopTimedOut(log, timeout.TotalSeconds);
        exit(closing is { IsCompletedSuccessfully: true } ? ExitCodes.Stopped : ExitCodes.Failed);
    }
}
