using GoQueue.Contracts.V1;
using Microsoft.Extensions.Time.Testing;

namespace GoQueue.Hosting.Tests;

public sealed class SharedConcurrencyTests : HostTest
{
    private static readonly string[] Queues = ["busy", "low"];
    private static readonly ProducerMessage Order = ProducerMessage.OfText("ann", """{"id":1}""");

    private readonly FakeTimeProvider time = new(DateTimeOffset.UtcNow);

    private GoQueueJobs Jobs => Broker.Client.Jobs;

    /// <summary>One job holds the only slot. The other queue must give its jobs back, and must get the next turn nevertheless.</summary>
    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_waiting_queue_holds_no_lease_and_gets_its_turn(bool keepsKeyOrder)
    {
        await Task.WhenAll(Queues.Select(queue => Jobs.CreateQueueAsync(queue, new() { Partitions = 1, KeepKeyOrder = keepsKeyOrder })));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Jobs.EnqueueAsync("busy", Order)));
        using SemaphoreSlim ends = new(0);
        using CancellationTokenSource stop = new();
        await using GoQueueClient client = GoQueueClient.Connect(new GoQueueClientOptions { Address = Broker.GrpcAddress, Time = time });
        Task working = client.Jobs.RunWorkerAsync(
            new() { Queues = Queues },
            (job, cancel) =>
            {
                Handled.Enqueue(job.Topic);
                return ends.WaitAsync(cancel);
            },
            stop.Token
        );
        await HandledAsync(1);

        JobHandle low = await Jobs.EnqueueAsync("low", Order);
        await Eventually.TrueAsync(async () => (await low.GetAsync()).State == JobState.Running, "the job is leased");
        await AdvanceUntilAsync(async () => (await low.GetAsync()).State == JobState.Waiting, "the job is released");
        Assert.Single(Handled);
        ends.Release(4);

        await HandledAsync(2);
        await AdvanceUntilAsync(() => Task.FromResult(Handled.Count == 4), "the other jobs have started");
        Assert.Equal(["busy", "low", "busy", "busy"], Handled);
        Assert.Equal(1, (await low.WaitAsync(TimeSpan.FromSeconds(30))).Attempts);
        await stop.CancelAsync();
        await AdvanceUntilAsync(() => Task.FromResult(working.IsCompleted), "the worker has stopped");
        await working;
    }

    [Fact]
    public async Task A_hung_handler_loses_its_slot()
    {
        await Task.WhenAll(Queues.Select(queue => Jobs.CreateQueueAsync(queue, new() { Partitions = 1 })));
        await Task.WhenAll(Queues.Select(queue => Jobs.EnqueueAsync(queue, Order)));
        using CancellationTokenSource stop = new();
        await using GoQueueClient client = GoQueueClient.Connect(new GoQueueClientOptions { Address = Broker.GrpcAddress, Time = time });
        Task working = client.Jobs.RunWorkerAsync(
            new() { Queues = Queues, ConfigureConsumer = static one => one with { HandlerTimeout = TimeSpan.FromMilliseconds(1) } },
            (job, _) =>
            {
                Handled.Enqueue(job.Topic);
                return Task.Delay(Timeout.Infinite, stop.Token);
            },
            stop.Token
        );

        await AdvanceUntilAsync(() => Task.FromResult(Handled.Distinct().Count() == 2), "both queues have started a job");

        await stop.CancelAsync();
        await AdvanceUntilAsync(() => Task.FromResult(working.IsCompleted), "the worker has stopped");
        await working;
    }

    [Fact]
    public async Task Hosted_queues_reach_their_shared_limit_and_stay_within_it()
    {
        int running = 0;
        TaskCompletionSource full = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await StartAsync(goqueue =>
        {
            goqueue.ShareConcurrency(3, Queues);
            Array.ForEach(Queues, queue => goqueue.AddJobQueue(queue, partitions: 1).AddHandler<OrderPlaced>(queue, queue, HandleAsync));
        });

        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => Jobs.EnqueueAsync(Queues[number % 2], Order)));

        await HandledAsync(100);
        Assert.Equal(3, Handled.Cast<int>().Max());

        async Task HandleAsync(OrderPlaced order, MessageContext context, CancellationToken cancellationToken)
        {
            int count = Interlocked.Increment(ref running);
            Handled.Enqueue(count);
            if (count == 3)
            {
                full.TrySetResult();
            }

            await full.Task.WaitAsync(cancellationToken);
            await Task.Yield();
            Interlocked.Decrement(ref running);
        }
    }

    [Fact]
    public async Task An_error_of_one_queue_stops_the_worker()
    {
        await Jobs.CreateQueueAsync("busy", new() { Partitions = 1 });
        JobWorkerOptions options = new() { Queues = Queues, ConfigureConsumer = static one => one with { WaitForTopics = false } };

        await Assert.ThrowsAsync<GoQueueException>(() => Jobs.RunWorkerAsync(options, static (_, _) => Task.CompletedTask));
    }

    private Task AdvanceUntilAsync(Func<Task<bool>> condition, string what) =>
        Eventually.TrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(50));
                return condition();
            },
            what
        );
}
