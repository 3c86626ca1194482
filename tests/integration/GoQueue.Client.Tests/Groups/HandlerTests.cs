using System.Collections.Concurrent;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Client.Tests.Groups;

/// <summary>Handlers: how many at once, in which order, and how they end.</summary>
public sealed class HandlerTests
{
    [Fact]
    public async Task A_message_is_acknowledged_when_its_handler_returns_and_returned_when_it_throws()
    {
        await using ClientFixture fixture = await GroupConsumerTests.StartAsync(10);
        using CancellationTokenSource stop = new();
        ConcurrentQueue<Exception> logged = new();
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options with { OnHandlerFailed = (_, problem) => logged.Enqueue(problem) });
        Task running = consumer.RunAsync(
            (message, _) => message is { Offset: 4, Attempt: 1 } ? throw new FormatException("no number") : Task.CompletedTask,
            stop.Token
        );

        await Eventually.TrueAsync(() => fixture.Server.Group.Acked(0).Length == 10, "all are done, one at the second attempt");
        await stop.CancelAsync();
        await running;

        var failed = Assert.Single(fixture.Server.Group.Settled, part => part.Call == "Nack");
        Assert.Equal((4, "FormatException: no number"), (failed.First, failed.Reason));
        Assert.IsType<FormatException>(Assert.Single(logged));
    }

    [Fact]
    public async Task No_more_handlers_run_at_once_than_asked_for()
    {
        await using ClientFixture fixture = await GroupConsumerTests.StartAsync(200);
        using CancellationTokenSource stop = new();
        int now = 0;
        int most = 0;
        TaskCompletionSource four = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task running = fixture
            .GroupConsumer(Options with { Concurrency = 4 })
            .RunAsync(
                async (_, _) =>
                {
                    int running = Interlocked.Increment(ref now);
                    most = Math.Max(most, running);
                    if (running == 4)
                    {
                        four.TrySetResult();
                    }

                    await four.Task;
                    Interlocked.Decrement(ref now);
                },
                stop.Token
            );

        await Eventually.TrueAsync(() => fixture.Server.Group.Acked(0).Length == 200, "all are done");
        await stop.CancelAsync();
        await running;

        Assert.Equal(4, most);
    }

    [Fact]
    public async Task Stopping_lets_running_handlers_finish_and_gives_the_rest_back()
    {
        await using ClientFixture fixture = await GroupConsumerTests.StartAsync(100, systemTime: false);
        using CancellationTokenSource stop = new();
        TaskCompletionSource began = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource end = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task running = fixture
            .GroupConsumer()
            .RunAsync(
                async (_, _) =>
                {
                    began.TrySetResult();
                    await end.Task;
                },
                stop.Token
            );
        await began.Task;

        await stop.CancelAsync();
        await Eventually.TrueAsync(() => fixture.Server.Group.InFlight == 1, "only what is handled is kept");
        Assert.False(running.IsCompleted);
        end.SetResult();
        await running;

        Assert.Equal(0, fixture.Server.Group.InFlight);
        Assert.Equal([0L], fixture.Server.Group.Acked(0));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_handler_that_does_not_end_in_time_is_cut_off_and_its_message_given_back()
    {
        await using ClientFixture fixture = await GroupConsumerTests.StartAsync(1);
        using CancellationTokenSource stop = new();
        GoQueueGroupConsumer consumer = fixture.GroupConsumer(Options with { StopTimeout = TimeSpan.FromMilliseconds(50) });

        await consumer.RunAsync(
            async (_, cut) =>
            {
                await stop.CancelAsync();
                await Task.Delay(Timeout.Infinite, cut);
            },
            stop.Token
        );

        Assert.Equal("Return", Assert.Single(fixture.Server.Group.Settled).Call);
    }

    [Fact]
    public async Task Messages_of_a_key_stay_in_order_through_failures_and_hold_up_no_other_key()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t");
        fixture.Server.Metadata.Topics["t"].Topic.Settings.RetryBackoffMs = 1;
        fixture.Server.Metadata.Topics["t"].Topic.Settings.MaxAttempts = 4;
        await fixture.SendAsync("t", ["a1", "a2", "b1", "a3", "b2"], value => value[..1]);
        using CancellationTokenSource stop = new();
        ConcurrentQueue<string> calls = new();
        TaskCompletionSource othersAreDone = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task running = fixture
            .GroupConsumer(Options with { Concurrency = 3, Order = HandlingOrder.PerKey })
            .RunAsync(
                async (message, _) =>
                {
                    calls.Enqueue(message.ValueText!);
                    if (message.ValueText == "b2")
                    {
                        othersAreDone.SetResult();
                    }

                    if (message.ValueText == "a1")
                    {
                        await othersAreDone.Task;
                        if (calls.Count(value => value == "a1") < 4)
                        {
                            throw new InvalidOperationException("not yet");
                        }
                    }
                },
                stop.Token
            );

        await Eventually.TrueAsync(() => fixture.Server.Group.Acked(0).Length == 5, "all are done");
        await stop.CancelAsync();
        await running;

        Assert.Equal(["a1", "a1", "a1", "a1", "a2", "a3"], calls.Where(value => value[0] == 'a'));
        Assert.Equal(["b1", "b2"], calls.Where(value => value[0] == 'b'));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Many_workers_keep_the_order_of_each_key()
    {
        const int Messages = 4000;
        const int Keys = 50;
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t");
        await fixture.SendAsync("t", Enumerable.Range(0, Messages).Select(static i => $"{i}"), static value =>
            $"k{int.Parse(value) % Keys}"
        );
        using CancellationTokenSource stop = new();
        int[] last = new int[Keys];
        int outOfOrder = 0;
        int handled = 0;
        await fixture
            .GroupConsumer(Options with { Concurrency = 16, Order = HandlingOrder.PerKey })
            .RunAsync(
                (message, _) =>
                {
                    int number = int.Parse(message.ValueText!);
                    if (Interlocked.Exchange(ref last[number % Keys], number) > number)
                    {
                        Interlocked.Increment(ref outOfOrder);
                    }

                    return Interlocked.Increment(ref handled) == Messages ? stop.CancelAsync() : Task.CompletedTask;
                },
                stop.Token
            );

        Assert.Equal((Messages, 0), (handled, outOfOrder));
    }

    [Fact]
    public async Task In_order_a_message_that_always_fails_is_rejected_and_the_next_one_goes_on()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t");
        fixture.Server.Metadata.Topics["t"].Topic.Settings.RetryBackoffMs = 1;
        await fixture.SendAsync("t", ["bad", "good"], _ => "k");
        using CancellationTokenSource stop = new();
        int tries = 0;
        Task running = fixture
            .GroupConsumer(Options with { Order = HandlingOrder.PerKey })
            .RunAsync(
                (message, _) =>
                    message.ValueText == "bad" && Interlocked.Increment(ref tries) > 0
                        ? throw new FormatException("bad")
                        : Task.CompletedTask,
                stop.Token
            );

        await Eventually.TrueAsync(() => fixture.Server.Group.Acked(0).Length == 1, "the good one is done");
        await stop.CancelAsync();
        await running;

        Assert.Equal(3, tries);
        Assert.Equal(
            (0, "FormatException: bad"),
            (
                fixture.Server.Group.Settled.First(part => part.Call == "Reject").First,
                fixture.Server.Group.Settled.First(part => part.Call == "Reject").Reason
            )
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task One_lost_lease_cancels_only_its_own_handler()
    {
        await using ClientFixture fixture = await GroupConsumerTests.StartAsync(8);
        using CancellationTokenSource stop = new();
        ConcurrentDictionary<long, (GroupMessage Message, CancellationToken Token)> started = new();
        TaskCompletionSource finish = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task running = fixture
            .GroupConsumer(Options with { Concurrency = 8, Visibility = TimeSpan.FromSeconds(8) })
            .RunAsync(
                (message, cancel) =>
                {
                    started[message.Offset] = (message, cancel);
                    return finish.Task.WaitAsync(cancel);
                },
                stop.Token
            );
        await Eventually.TrueAsync(() => started.Count == 8, "all handlers run");

        fixture.Server.Group.OnSettle = (_, lease) =>
            lease.FirstOffset <= 4 && lease.FirstOffset + lease.Count > 4 ? Core.ErrorCode.LeaseExpired : Core.ErrorCode.None;
        await Eventually.TrueAsync(() => started[4].Token.IsCancellationRequested, "the handler is cancelled");
        finish.SetResult();
        await stop.CancelAsync();
        await running;

        Assert.Equal([4L], started.Values.Where(one => one.Message.IsLeaseLost).Select(one => one.Message.Offset));
        Assert.Equal([0L, 1, 2, 3, 5, 6, 7], fixture.Server.Group.Acked(0));
    }

    private static GroupConsumerOptions Options => new() { Group = "g", Topics = ["t"] };
}
