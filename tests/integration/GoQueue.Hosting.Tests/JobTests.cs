using System.Text;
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
    [Trait("Speed", "Slow")]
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
    [Trait("Speed", "Slow")]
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

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_job_that_is_cancelled_while_it_waits_for_its_key_does_not_start()
    {
        await Broker.Client.Admin.CreateTopicAsync("orders", 1);
        await using GoQueueProducer producer = Broker.Client.CreateProducer();
        foreach (string id in (string[])["a", "b", "c"])
        {
            await producer.SendAsync("orders", new ProducerMessage("k"u8.ToArray(), Encoding.UTF8.GetBytes(id)) { MessageId = id });
        }

        GroupConsumerOptions options = new()
        {
            Group = "billing",
            Topics = ["orders"],
            KeepKeyOrder = true,
            Concurrency = 3,
            Visibility = TimeSpan.FromMinutes(10),
        };
        await WhileRunningAsync(
            options,
            async _ =>
            {
                if (Handled.Count == 1)
                {
                    await Broker.Client.Jobs.CancelAsync(JobTarget.WithIds("billing", "orders", "b"));
                    await Task.Delay(TimeSpan.FromSeconds(1.1)); // a job that has waited less starts without a check
                }
            },
            () => Eventually.TrueAsync(() => Handled.Contains("c"), "the last job has run")
        );

        Assert.Equal(["a", "c"], Handled);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_worker_continues_with_its_other_topic_while_one_is_deleted()
    {
        await Broker.Client.Admin.CreateTopicAsync("orders", 1);
        await Broker.Client.Admin.CreateTopicAsync("refunds", 1);
        await WhileRunningAsync(
            new GroupConsumerOptions { Group = "billing", Topics = ["refunds", "orders"] },
            static _ => Task.CompletedTask,
            async () =>
            {
                await PublishAndAwaitAsync("orders", "before");
                await Broker.Client.Admin.DeleteTopicAsync("refunds");
                await PublishAndAwaitAsync("orders", "during");
                await PublishAndAwaitAsync("orders", "after the poll that was waiting");
                await Broker.Client.Admin.CreateTopicAsync("refunds", 1);
                await PublishAndAwaitAsync("refunds", "re-created");
            }
        );

        async Task PublishAndAwaitAsync(string topic, string value)
        {
            await using GoQueueProducer producer = Broker.Client.CreateProducer();
            await producer.SendAsync(topic, new ProducerMessage(null, Encoding.UTF8.GetBytes(value)));
            await Eventually.TrueAsync(() => Handled.Contains(value), $"'{value}' is handled");
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void Truncated_progress_does_not_end_with_half_a_character()
    {
        GroupMessage message = GoQueueModelFactory.GroupMessage("orders", new ProducerMessage(null, null));

        message.ReportProgress("p" + string.Concat(Enumerable.Repeat("😀", 300)));

        Assert.Equal("p" + string.Concat(Enumerable.Repeat("😀", 127)), message.Progress);
    }

    private async Task WhileRunningAsync(GroupConsumerOptions options, Func<GroupMessage, Task> handle, Func<Task> test)
    {
        using CancellationTokenSource stop = new();
        await using GoQueueGroupConsumer consumer = Broker.Client.CreateGroupConsumer(options);
        Task running = consumer.RunAsync(
            (message, _) =>
            {
                Handled.Enqueue(message.ValueText!);
                return handle(message);
            },
            stop.Token
        );
        try
        {
            await test();
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }

    private Task FirstIsAsync(Func<Job, bool> condition) =>
        Eventually.TrueAsync(
            async () => condition(await Broker.Client.Jobs.FindAsync("billing", "orders", "first")),
            "the job has the expected state"
        );
}
