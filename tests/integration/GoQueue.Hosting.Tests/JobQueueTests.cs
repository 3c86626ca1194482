using System.Text.Json.Serialization;
using GoQueue.Contracts.V1;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Hosting.Tests;

public sealed class JobQueueTests : HostTest
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private GoQueueJobs Jobs => Broker.Client.Jobs;

    [Fact]
    public async Task A_declared_queue_gives_every_job_an_id_and_returns_typed_results()
    {
        IHost host = await StartAsync(static goqueue =>
        {
            goqueue.Services.Configure<GoQueueOptions>(static options => options.Json.Converters.Add(new JsonStringEnumConverter()));
            goqueue.AddJobHandler<OrderPlaced, Reporter>("orders");
        });

        JobHandle job = await host.Services.GetRequiredService<IMessagePublisher>().EnqueueAsync("orders", new OrderPlaced(1));
        PublishResult published = await PublishAsync(host, new OrderPlaced(2));

        Assert.Equal(new Report(job.Id, DayOfWeek.Monday), await job.ResultAsync<Report>(Deadline));
        JobHandle stored = new(Jobs, "orders", "orders", published.MessageId!) { Json = job.Json };
        Assert.Equal(new Report(stored.Id, DayOfWeek.Tuesday), await stored.ResultAsync<Report>(Deadline));
        Assert.True((await Broker.Client.Admin.DescribeTopicAsync("orders")).Configuration.KeepUnsettled);
        Assert.DoesNotContain(Log.Lines, static line => line.Contains("does not declare") || line.Contains("not a job queue"));
    }

    [Fact]
    public async Task A_queue_keeps_the_settings_of_its_worker_and_of_an_operator()
    {
        await StartAsync(goqueue => Worker(goqueue, maxAttempts: 4));
        await Broker.Client.Groups.AlterAsync("orders", new() { Rate = "5/s" });

        await StartAsync(static goqueue => goqueue.AddJobQueue("orders"));
        Assert.True(await SettingsAsync() is { MaxAttempts: 4, Rate: "5/s" });

        await StartAsync(goqueue => Worker(goqueue, maxAttempts: null));
        Assert.True(await SettingsAsync() is { MaxAttempts: null, Rate: "5/s", JobQueue: true, DurableLeases: true });

        void Worker(GoQueueBuilder goqueue, int? maxAttempts) =>
            goqueue
                .AddJobQueue("orders", group => (group.MaxAttempts, group.KeepKeyOrder) = (maxAttempts, true), partitions: 1)
                .AddHandler<OrderPlaced>("orders", "orders", RecordAsync);

        async Task<ConsumerGroupSettings?> SettingsAsync() => (await Broker.Client.Groups.DescribeAsync("orders")).Settings;
    }

    [Fact]
    public async Task An_ordinary_topic_does_not_pass_for_a_job_queue()
    {
        IHost host = await StartAsync(static goqueue =>
            goqueue.AddTopic("orders", 1).AddGroup("orders", "orders", static group => group.JobQueue = true)
        );

        await Log.ContainsAsync("use AddJobQueue");
        Assert.Null((await PublishAsync(host, new OrderPlaced(1))).MessageId);
        await Assert.ThrowsAsync<GoQueueException>(() => StartAsync(static goqueue => goqueue.AddJobQueue("orders")));
        await Assert.ThrowsAsync<OptionsValidationException>(() => StartAsync(static goqueue => goqueue.ShareConcurrency(2, "typo")));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_handle_of_a_replaced_run_leads_to_the_run_that_ran()
    {
        IHost host = await StartAsync(static goqueue => goqueue.AddJobQueue("orders", partitions: 1));
        IMessagePublisher publisher = host.Services.GetRequiredService<IMessagePublisher>();
        PublishOptions replace = new() { MessageId = "sync", Replace = true };
        JobHandle first = await publisher.EnqueueAsync("orders", new OrderPlaced(1), replace with { Delay = TimeSpan.FromHours(1) });
        JobHandle second = await publisher.EnqueueAsync("orders", new OrderPlaced(2), replace);
        ProducerMessage message = ProducerMessage.OfText(null, """{"id":3}""") with { MessageId = "sync" };
        JobHandle last = await Jobs.EnqueueAsync("orders", message, new() { Replace = true, Token = "last" });

        Job replaced = await first.GetAsync();
        Assert.Equal((JobState.Cancelled, (await second.GetAsync()).RunId), (replaced.State, replaced.ReplacedBy));
        Assert.Equal((await last.GetAsync()).RunId, (await second.GetSuccessorAsync())?.RunId);
        Assert.Null(await last.GetSuccessorAsync());
        Assert.True((await Assert.ThrowsAsync<JobResultException>(() => first.ResultAsync(TimeSpan.Zero))).Job.IsPending);

        await StartAsync(static goqueue => goqueue.AddJobHandler<OrderPlaced, Reporter>("orders"));
        Assert.Equal(DayOfWeek.Wednesday, (await first.ResultAsync<Report>(Deadline))?.Day);
        Assert.Equal(DayOfWeek.Wednesday, (await second.ResultAsync<Report>(Deadline))?.Day);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Options_that_meet_work_or_are_rejected()
    {
        await Jobs.CreateQueueAsync("orders", new() { Partitions = 1 });
        ProducerMessage named = ProducerMessage.OfText(null, "{}") with { MessageId = "sync" };
        Client.ScheduleRule daily = Client.ScheduleRule.OfInterval(TimeSpan.FromDays(1));
        List<Func<Task>> calls =
        [
            () => Jobs.EnqueueAsync("orders", named with { MessageId = null, Replace = true }),
            () => Broker.Client.Schedules.UpsertAsync("orders", "daily", daily, named with { Replace = true }),
            () => Broker.Client.Delayed.ReplaceAsync("orders", "key", named with { Replace = true }, TimeSpan.FromHours(1)),
        ];
        foreach (ProducerMessage job in (ProducerMessage[])[named with { IsUnique = true }, named with { Replace = true }])
        {
            calls.Add(() => InTransactionAsync(transaction => transaction.PublishAsync("orders", job)));
            calls.Add(() => InTransactionAsync(transaction => transaction.PublishDelayedAsync("orders", job, DateTimeOffset.UnixEpoch)));
        }

        await Assert.AllAsync(calls, static async call =>
            Assert.Equal(ErrorCode.InvalidArgument, (await Assert.ThrowsAsync<GoQueueException>(call)).Code)
        );

        await Broker.Client.Schedules.UpsertAsync("orders", "daily", daily, named with { IsUnique = true });
        await Broker.Client.Schedules.RunAsync("orders", "daily");
        Job run = await Jobs.ListAsync("orders", JobState.Waiting).SingleAsync();
        Assert.Equal("sync", run.Message.MessageId);

        async Task InTransactionAsync(Func<GoQueueTransaction, Task> publish)
        {
            await using GoQueueTransaction transaction = await Broker.Client.Transactions.BeginAsync("worker");
            await publish(transaction);
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_handler_knows_its_last_attempt_and_a_large_result_is_not_retried()
    {
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddJobQueue("orders", static group => group.RetrySchedule = [TimeSpan.Zero], partitions: 1)
                .AddHandler<OrderPlaced>("orders", "orders", (order, context, _) =>
                {
                    Handled.Enqueue((order.Id, context.IsLastAttempt));
                    context.SetResult(new string('x', order.Id));
                    throw new InvalidOperationException("declined");
                })
        );
        IMessagePublisher publisher = host.Services.GetRequiredService<IMessagePublisher>();

        Job declined = await (await publisher.EnqueueAsync("orders", new OrderPlaced(1))).WaitAsync(Deadline);
        Job large = await (await publisher.EnqueueAsync("orders", new OrderPlaced(5000))).WaitAsync(Deadline);

        Assert.Equal([(1, false), (1, true), (5000, false)], Handled.Cast<(int, bool)>());
        Assert.Equal((JobState.Dead, JobState.Dead), (declined.State, large.State));
        Assert.Contains("the limit is 4096", large.Error, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(ConsumerGroupType.Shared)]
    [InlineData(ConsumerGroupType.Exclusive)]
    public async Task A_local_retry_knows_its_last_attempt(ConsumerGroupType type)
    {
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1)
                .AddHandler<OrderPlaced>(
                    "orders",
                    "billing",
                    (_, context, _) =>
                    {
                        Handled.Enqueue(context.IsLastAttempt);
                        throw new InvalidOperationException("declined");
                    },
                    group =>
                    {
                        group.RetrySchedule = [TimeSpan.Zero, TimeSpan.Zero];
                        group.ConfigureConsumer = consumer => consumer with { Type = type, Order = HandlingOrder.PerKey };
                    }
                )
        );

        await PublishAsync(host, new OrderPlaced(1), new() { Key = "ann" });

        await DeadLetterAsync();
        Assert.Equal([false, false, true], Handled.Cast<bool>());
    }

    [Fact]
    public async Task An_undeclared_group_of_a_queue_logs_its_warning_once()
    {
        await Jobs.CreateQueueAsync("orders", new() { Partitions = 1 });
        IHost host = await StartAsync(goqueue => goqueue.AddHandler<OrderPlaced>("orders", "other", RecordAsync));

        for (int count = 1; count <= 2; count++)
        {
            await PublishAsync(host, new OrderPlaced(count));
            await HandledAsync(count);
        }

        Assert.Single(Log.Lines, static line => line.Contains("The broker warns group other"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_keys_of_the_guides_start_their_programs_also_after_an_operator_has_changed_a_setting()
    {
        string adminKey = $"{Folder.Path}/admin.key";
        await using TestBroker secured = await TestBroker.StartAsync(
            new()
            {
                Settings = new Dictionary<string, string> { ["auth.enabled"] = "true", ["auth.admin-key-file"] = adminKey },
            }
        );
        await using GoQueueClient admin = GoQueueClient.Connect($"Address={secured.GrpcAddress};ApiKeyFile={adminKey}");
        await admin.Jobs.CreateQueueAsync("orders", new() { Partitions = 1 });
        string web = await ConnectionAsync("web", ("publish", "topic"));
        string worker = await ConnectionAsync("worker", ("publish", "topic"), ("consume", "topic"), ("consume", "group"));

        await (await StartAsync(Worker, worker)).StopAsync();
        await admin.Groups.AlterAsync("orders", new() { MaxAttempts = 2 });
        IHost working = await StartAsync(Worker, worker);
        IHost enqueuing = await StartAsync(static goqueue => goqueue.AddJobQueue("orders"), web);

        JobHandle job = await enqueuing.Services.GetRequiredService<IMessagePublisher>().EnqueueAsync("orders", new OrderPlaced(1));
        JobHandle stored = new(working.Services.GetRequiredService<IGoQueueClient>().Jobs, "orders", "orders", job.Id);
        Assert.Equal(job.Id, (await stored.ResultAsync<Report>(Deadline))?.Id);
        await HealthIsAsync(working, HealthStatus.Healthy);
        await Assert.ThrowsAsync<GoQueueException>(() => StartAsync(static goqueue => goqueue.AddJobQueue("other"), web));
        await Task.WhenAll(working.StopAsync(), enqueuing.StopAsync());

        static void Worker(GoQueueBuilder goqueue) =>
            goqueue
                .AddJobQueue("orders", static group => group.MaxAttempts = 5)
                .AddJobHandler<OrderPlaced, Reporter>("orders")
                .AddSchedule("orders", "leap-day", "0 9 29 2 *", new OrderPlaced(0));

        async Task<string> ConnectionAsync(string user, params (string Action, string Resource)[] allowed)
        {
            IEnumerable<AccessRule> rules = allowed.Select(one => new AccessRule
            {
                User = user,
                Actions = { one.Action },
                Resource = one.Resource,
                Name = "orders",
            });
            await admin.Access.AddRulesAsync(new() { Rules = { rules } });
            CreateKeyResponse key = await admin.Access.CreateKeyAsync(new() { User = user });
            return $"ConnectionStrings:goqueue={secured.GrpcAddress};ApiKey={key.Secret}";
        }
    }

    private sealed record Report(string? Id, DayOfWeek Day);

    private sealed class Reporter : IMessageHandler<OrderPlaced>
    {
        public Task HandleAsync(OrderPlaced message, MessageContext context, CancellationToken cancellationToken)
        {
            context.SetResult(new Report(context.MessageId, (DayOfWeek)message.Id));
            return Task.CompletedTask;
        }
    }
}
