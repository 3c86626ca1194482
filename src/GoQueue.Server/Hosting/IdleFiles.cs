using GoQueue.Core.Scheduling;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting;

/// <summary>Periodically closes the files of idle partitions.</summary>
internal sealed class IdleFiles : IAsyncDisposable
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource stopping = new();
    private readonly Task closing;

    /// <param name="on">Threads that may block on the disk.</param>
    public IdleFiles(OpenFiles files, ITurnScheduler on, TimeProvider time) => closing = RunAsync(files, on, time, stopping.Token);

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await closing;
        stopping.Dispose();
    }

    private static async Task RunAsync(OpenFiles files, ITurnScheduler on, TimeProvider time, CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Every, time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                await on.RunAsync(() =>
                {
                    files.CloseIdle();
                    return true;
                });
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutdown was requested.
        }
    }
}
