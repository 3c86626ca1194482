using GoQueue.Core.Scheduling;
using GoQueue.Threading;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.Maintenance;

/// <summary>Runs and tracks the broker's background tasks.</summary>
internal sealed class BackgroundWork(TimeProvider time, ILogger logger, TaskObserver tasks, CancellationToken stopping)
{
    private static readonly TimeSpan BetweenFailures = TimeSpan.FromSeconds(1);

    /// <summary>Cancelled work gets this long to return, even when the shutdown has no time left.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(100);

    private readonly List<(string Name, Task Task)> started = [];

    /// <summary>Starts work that <see cref="EndAsync"/> waits for.</summary>
    public void Start(string name, Func<CancellationToken, Task> work) => Add(name, RunAsync(name, work));

    /// <summary>Adds a running task that <see cref="EndAsync"/> waits for.</summary>
    public void Add(string name, Task task) => started.Add((name, task));

    /// <summary>Waits for the cancelled work until the shutdown has no time left. Returns false if some work was abandoned.</summary>
    public async Task<bool> EndAsync(CancellationToken hurry)
    {
        (string Name, Task Task)[] ending = [.. started];
        started.Clear();
        Task all = TaskWaiting.AllAsync(ending.Select(static one => one.Task));
        try
        {
            await all.UnlessCancelledAsync(hurry);
            return true;
        }
        catch (OperationCanceledException) when (hurry.IsCancellationRequested)
        {
            // one last, short wait follows
        }

        try
        {
            await all.WithinAsync(ShortestWait, time, CancellationToken.None);
            return true;
        }
        catch (TimeoutException)
        {
            Log.WorkAbandoned(logger, string.Join(", ", ending.Where(static one => !one.Task.IsCompleted).Select(static one => one.Name)));
            return false;
        }
    }

    /// <summary>
    /// Runs the work, and logs and restarts it after an unexpected exception. Otherwise tasks such as lease expiry would stop until the
    /// node restarts. Never throws.
    /// </summary>
    /// <param name="work">Returns when it is cancelled, and not before.</param>
    public async Task RunAsync(string name, Func<CancellationToken, Task> work)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await work(stopping);
                return;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                Log.WorkFailed(logger, failure, name);
                tasks.Count(failure, name);
                TaskCompletionSource backoff = new();
                await backoff.CompletedAsync(BetweenFailures, time, stopping);
            }
        }
    }
}
