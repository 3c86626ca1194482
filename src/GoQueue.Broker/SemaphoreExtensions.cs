using GoQueue.Core.Scheduling;
using GoQueue.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Broker;

internal static class SemaphoreExtensions
{
    /// <summary>
    /// Like <see cref="SemaphoreSlim.WaitAsync(CancellationToken)"/>, which resumes through the thread pool after a cancellable wait.
    /// In the simulator, the operating system would then decide when the waiter resumes.
    /// </summary>
    public static Task EnterAsync(this SemaphoreSlim semaphore, CancellationToken cancellationToken) =>
        SynchronizationContext.Current is null ? semaphore.WaitAsync(cancellationToken) : EnterOnContextAsync(semaphore, cancellationToken);

    private static async Task EnterOnContextAsync(SemaphoreSlim semaphore, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Task entering = semaphore.WaitAsync(CancellationToken.None);
        try
        {
            await entering.UnlessCancelledAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // Only tests have a synchronization context, and they need no log.
            TaskObserver tasks = new(NullLogger.Instance, failures: null);
            tasks.Observe(ReleaseAfterAsync(entering, semaphore), "releasing a semaphore");
            throw;
        }
    }

    private static async Task ReleaseAfterAsync(Task entering, SemaphoreSlim semaphore)
    {
        await entering;
        semaphore.Release();
    }
}
