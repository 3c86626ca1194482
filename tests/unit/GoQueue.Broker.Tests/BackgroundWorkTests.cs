using GoQueue.Broker.Maintenance;
using GoQueue.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace GoQueue.Broker.Tests;

public sealed class BackgroundWorkTests
{
    private static readonly TaskObserver Tasks = new(NullLogger.Instance, failures: null);

    [Fact]
    public async Task Work_that_failed_begins_again_and_ends_with_the_broker()
    {
        FakeTimeProvider time = new();
        using CancellationTokenSource stopping = new();
        int begun = 0;

        Task work = new BackgroundWork(time, NullLogger.Instance, Tasks, stopping.Token).RunAsync("a test", async cancelled =>
        {
            if (++begun == 1)
            {
                throw new PlantedException();
            }

            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancelled);
        });
        Assert.Equal(1, begun);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, begun);
        Assert.False(work.IsCompleted);

        await stopping.CancelAsync();
        await work;
        Assert.Equal(2, begun);
    }

    [Fact]
    public async Task Work_that_ignores_the_shutdown_is_abandoned_when_the_time_is_up()
    {
        using CancellationTokenSource hurry = new();
        BackgroundWork background = new(TimeProvider.System, NullLogger.Instance, Tasks, CancellationToken.None);
        background.Start("stuck", static _ => new TaskCompletionSource().Task);

        Task<bool> ending = background.EndAsync(hurry.Token);
        Assert.False(ending.IsCompleted);
        await hurry.CancelAsync();

        Assert.False(await ending);
    }
}
