using GoQueue.Server.Hosting;
using GoQueue.Server.Runtime;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Server.Tests.Hosting;

public sealed class StopDeadlineTests
{
    private static readonly CancellationToken Signalled = new(canceled: true);

    private readonly TaskCompletionSource<int> exit = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_shutdown_that_is_stuck_before_the_logs_are_closed_exits_with_a_failure()
    {
        using StopDeadline deadline = new(TimeSpan.Zero, NullLogger.Instance, exit.SetResult, Signalled);

        Assert.Equal(ExitCodes.Failed, await exit.Task);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_shutdown_that_is_stuck_after_the_logs_are_closed_exits_normally()
    {
        using CancellationTokenSource signal = new();
        using NodeState state = new() { ClosingLogs = Task.CompletedTask };
        using StopDeadline deadline = new(TimeSpan.Zero, NullLogger.Instance, exit.SetResult, signal.Token);
        deadline.Watch(state);

        await signal.CancelAsync();

        Assert.Equal(ExitCodes.Stopped, await exit.Task);
    }
}
