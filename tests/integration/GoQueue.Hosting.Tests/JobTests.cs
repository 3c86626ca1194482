using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Testing;
using Microsoft.Extensions.Hosting;

namespace GoQueue.Hosting.Tests;

public sealed class JobTests : HostTest
{
    private static readonly JobTarget First = JobTarget.WithIds("billing", "orders", "first");

    [Fact]
    public async Task A_snooze_uses_no_attempt_and_a_message_has_its_own_attempt_limit()
    {
        IHost host = await StartAsync(
            goqueue =>
                goqueue
                    .AddTopic("orders", 1)
                    .AddHandler<OrderPlaced>("orders", "billing", (_, context, _) =>
                    {
                        Handled.Enqueue(context.Attempt);
                        context.Snooze(TimeSpan.FromHours(1), "429");
                        return Task.CompletedTask;
                    }),
            "GoQueue:Groups:billing:Rate=100/s",
            "GoQueue:Groups:billing:Burst=10"
        );
        await PublishAsync(host, new OrderPlaced(1), new() { MessageId = "first", MaxAttempts = 1 });

        await FirstIsAsync(static job => job is { State: JobState.Delayed, Error: "429", MaxAttempts: 1 });
        await Broker.Client.Jobs.RetryAsync(First);

        await HandledAsync(2);
        Assert.Equal([1, 1], Handled);
    }

    [Fact]
    public async Task A_cancelled_job_keeps_its_key_until_its_handler_ends()
    {
        TaskCompletionSource cleanedUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
        IHost host = await StartAsync(
            goqueue => goqueue.AddTopic("orders", 1).AddHandler<OrderPlaced>("orders", "billing", HandleAsync),
            "GoQueue:Groups:billing:KeyConcurrency=1",
            "GoQueue:Groups:billing:Concurrency=2",
            "GoQueue:Groups:billing:Visibility=10s"
        );
        await PublishAsync(host, new OrderPlaced(1), new() { Key = "k", MessageId = "first" });
        await PublishAsync(host, new OrderPlaced(2), new() { Key = "k" });
        await FirstIsAsync(static job => job.Progress == "charging");

        await Broker.Client.Jobs.CancelAsync(First);

        await FirstIsAsync(static job => job is { Cancelling: true, Progress: "cleaning up" });
        Assert.Equal([1], Handled);
        cleanedUp.SetResult();
        await HandledAsync(2);
        Assert.Equal([1, 2], Handled);
        await FirstIsAsync(static job => job.State == JobState.Cancelled);

        async Task HandleAsync(OrderPlaced order, MessageContext context, CancellationToken cancellationToken)
        {
            Handled.Enqueue(order.Id);
            if (order.Id == 1)
            {
                context.ReportProgress("charging");
                await Task.Delay(Timeout.Infinite, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                context.ReportProgress("cleaning up");
                await cleanedUp.Task;
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    [Fact]
    public async Task A_cancelled_job_does_not_cancel_the_rest_of_its_batch()
    {
        IHost host = await StartAsync(
            goqueue =>
                goqueue
                    .AddTopic("orders", 1)
                    .AddBatchHandler<OrderPlaced>("orders", "billing", async (batch, _, cancellationToken) =>
                    {
                        await Broker.Client.Jobs.CancelAsync(First, cancellationToken: CancellationToken.None);
                        batch.Single(static item => item.Message.Id == 1).Context.ReportProgress("started");
                        await Log.ContainsAsync("whose job is cancelled");
                        await FirstIsAsync(static job => job.Cancelling);
                        Handled.Enqueue(cancellationToken.IsCancellationRequested);
                    }),
            "GoQueue:Groups:billing:BatchSize=2",
            "GoQueue:Groups:billing:BatchWait=1m"
        );

        await PublishAsync(host, new OrderPlaced(1), new() { MessageId = "first" });
        await PublishAsync(host, new OrderPlaced(2));

        await HandledAsync(1);
        Assert.Equal([false], Handled);
    }

    private Task FirstIsAsync(Func<Job, bool> condition) =>
        Eventually.TrueAsync(
            async () => condition(await Broker.Client.Jobs.FindAsync("billing", "orders", "first")),
            "the job has the expected state"
        );
}
