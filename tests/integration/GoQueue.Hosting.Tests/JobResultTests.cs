using System.Text.Json;
using GoQueue.Contracts.V1;

namespace GoQueue.Hosting.Tests;

public sealed class JobResultTests : HostTest
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly ProducerMessage Order = ProducerMessage.OfText(null, """{"id":1}""");

    private GoQueueJobs Jobs => Broker.Client.Jobs;

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Many_callers_wait_for_equal_results()
    {
        await CreateQueueAsync();
        JobHandle[] jobs = await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => Jobs.EnqueueAsync("orders", Order)));
        Task<OrderPlaced?[]> results = Task.WhenAll(jobs.Select(static job => job.ResultAsync<OrderPlaced>(Deadline)));

        await StartAsync(static goqueue => goqueue.AddHandler<OrderPlaced>("orders", "orders", static (order, context, _) =>
            {
                context.SetResult(order);
                return Task.CompletedTask;
            }));

        Assert.All(await results, static result => Assert.Equal(new OrderPlaced(1), result));
        Job finished = await jobs[0].GetAsync();
        string json = JsonSerializer.Serialize(finished);
        Assert.Contains("\"state\":\"finished\"", json, StringComparison.Ordinal);
        Assert.Equal(finished, JsonSerializer.Deserialize<Job>(json));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_unique_id_is_a_duplicate_until_its_job_ends(int delayHours)
    {
        await CreateQueueAsync();
        EnqueueOptions options = new() { IsUnique = true, Delay = TimeSpan.FromHours(delayHours) };
        ProducerMessage named = Order with { MessageId = "sync" };
        await Assert.ThrowsAsync<GoQueueException>(() => Jobs.EnqueueAsync("orders", Order, options));

        JobHandle job = await Jobs.EnqueueAsync("orders", named, options);
        Assert.True((await Jobs.EnqueueAsync("orders", named, options)).IsDuplicate);
        Assert.True((await Assert.ThrowsAsync<JobResultException>(() => job.ResultAsync(TimeSpan.FromMilliseconds(20)))).Job.IsPending);
        await job.CancelAsync();

        Assert.Equal(JobState.Cancelled, (await Assert.ThrowsAsync<JobResultException>(() => job.ResultAsync(Deadline))).Job.State);
        Assert.False((await Jobs.EnqueueAsync("orders", named, options)).IsDuplicate);
        Assert.Equal((false, JobState.Cancelled), ((await job.CancelAsync()).Changed, (await job.GetAsync()).State));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_lease_is_renewed_beyond_the_renewal_limit_while_its_handler_is_within_the_timeout()
    {
        await CreateQueueAsync();
        JobHandle job = await Jobs.EnqueueAsync("orders", Order);
        await using GoQueueGroupConsumer worker = Broker.Client.CreateGroupConsumer(
            new()
            {
                Group = "orders",
                Topics = ["orders"],
                RenewFor = TimeSpan.FromTicks(1),
                HandlerTimeout = TimeSpan.FromHours(1),
            }
        );
        using CancellationTokenSource stop = new();

        Task working = worker.RunAsync(
            (message, _) =>
            {
                message.ReportProgress("renewed");
                return Eventually.TrueAsync(async () => (await job.GetAsync(CancellationToken.None)).HasProgress, "a renewal has arrived");
            },
            stop.Token
        );

        Assert.Null(await job.ResultAsync(Deadline));
        await stop.CancelAsync();
        await working;
    }

    [Fact]
    public async Task A_token_stays_a_duplicate_after_its_run_has_ended()
    {
        await CreateQueueAsync();
        await (await EnqueueAsync("first")).CancelAsync();

        JobHandle repeated = await EnqueueAsync("first");

        Assert.Equal((true, JobState.Cancelled), (repeated.IsDuplicate, (await repeated.GetAsync()).State));
        Assert.False((await EnqueueAsync("second")).IsDuplicate);
        await Assert.ThrowsAsync<GoQueueException>(() => EnqueueAsync(""));
        await Assert.ThrowsAsync<ArgumentException>(() => EnqueueAsync("first", isUnique: false));

        Task<JobHandle> EnqueueAsync(string token, bool isUnique = true) =>
            Jobs.EnqueueAsync("orders", Order with { MessageId = "sync" }, new() { IsUnique = isUnique, Token = token });
    }

    [Fact]
    public async Task A_handle_stays_with_the_run_that_it_was_given_or_has_enqueued()
    {
        await CreateQueueAsync();
        ProducerMessage unique = Order with { MessageId = "sync", IsUnique = true };
        JobHandle first = await Jobs.EnqueueAsync("orders", unique);
        JobHandle latest = new(Jobs, "orders", "orders", "sync");
        JobHandle stored = new(Jobs, "orders", "orders", "sync") { RunId = (await latest.GetAsync()).RunId };
        await first.CancelAsync();
        JobHandle next = await Jobs.EnqueueAsync("orders", unique);

        foreach (JobHandle handle in (JobHandle[])[first, stored])
        {
            Assert.Equal((false, JobState.Cancelled), ((await handle.CancelAsync()).Changed, (await handle.GetAsync()).State));
        }

        await Jobs.DeadLetterAsync(JobTarget.WithIds("orders", "orders", "sync") with { RunId = first.RunId });
        Assert.Equal((JobState.Waiting, JobState.Waiting), ((await next.GetAsync()).State, (await latest.GetAsync()).State));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_dead_unique_job_can_be_redriven()
    {
        await CreateQueueAsync();
        JobHandle job = await Jobs.EnqueueAsync("orders", Order with { MessageId = "sync", IsUnique = true });
        await Jobs.DeadLetterAsync(JobTarget.WithIds("orders", "orders", job.Id));
        Assert.Equal(JobState.Dead, (await Assert.ThrowsAsync<JobResultException>(() => job.ResultAsync(Deadline))).Job.State);

        await Broker.Client.DeadLetters.RedriveAsync("orders");

        Assert.Equal(JobState.Waiting, (await job.GetAsync()).State);
    }

    [Fact]
    public async Task A_producer_continues_after_a_rejected_unique_message()
    {
        await Broker.Client.Admin.CreateTopicAsync("orders", 1);
        await using GoQueueProducer producer = Broker.Client.CreateProducer();

        await Assert.ThrowsAsync<GoQueueException>(() => producer.SendAsync("orders", Order with { IsUnique = true }).AsTask());
        await Assert.ThrowsAsync<GoQueueException>(() =>
            producer.SendAsync("orders", Order with { IsUnique = true, MessageId = "a" }).AsTask()
        );

        Assert.Equal("a", (await producer.SendAsync("orders", Order with { MessageId = "a" })).MessageId);
    }

    [Fact]
    public async Task Creating_a_queue_keeps_later_tuning_and_rejects_other_resources()
    {
        await Task.WhenAll(CreateQueueAsync(), CreateQueueAsync(), CreateQueueAsync());
        await Broker.Client.Groups.AlterAsync("orders", new() { MaxAttempts = 2 });
        await Broker.Client.Admin.CreateTopicAsync("plain", 1);

        await CreateQueueAsync();

        Assert.True((await Broker.Client.Groups.DescribeAsync("orders")).Settings is { MaxAttempts: 2, DurableLeases: true });
        await Assert.ThrowsAsync<GoQueueException>(() => Jobs.CreateQueueAsync("plain"));
        await Assert.ThrowsAsync<GoQueueException>(() => Jobs.CreateQueueAsync("other", new() { Group = "orders" }));
    }

    [Fact]
    public async Task Creating_a_queue_declares_the_group_of_a_worker_that_started_first()
    {
        await Broker.Client.Admin.CreateTopicAsync("orders", 1, new() { JobHistory = TimeSpan.FromDays(1) });
        await Jobs.EnqueueAsync("orders", Order);
        await using GoQueueGroupConsumer worker = CreateWorker();
        await worker.ReadAsync().FirstAsync();

        await CreateQueueAsync();

        Assert.True((await Broker.Client.Groups.DescribeAsync("orders")).Settings?.DurableLeases);
    }

    [Fact]
    public async Task A_transaction_stores_the_result_of_each_message()
    {
        await CreateQueueAsync();
        await using GoQueueGroupConsumer worker = CreateWorker();
        await using IAsyncEnumerator<GroupMessage> messages = worker.ReadAsync().GetAsyncEnumerator();
        List<(JobHandle Job, GroupMessage Message)> leased = [];
        while (leased.Count < 3)
        {
            JobHandle job = await Jobs.EnqueueAsync("orders", Order);
            await messages.MoveNextAsync();
            leased.Add((job, messages.Current));
        }

        leased[0].Message.SetResult(1);
        leased[2].Message.SetResult(3);
        await using GoQueueTransaction transaction = await Broker.Client.Transactions.BeginAsync("worker");
        await transaction.AckAsync([.. leased.Select(static one => one.Message)]);
        await transaction.CommitAsync();

        int?[] results = await Task.WhenAll(leased.Select(static one => one.Job.ResultAsync<int?>(Deadline)));
        Assert.Equal([1, null, 3], results);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rejected_result_is_reported_and_fails_the_attempt(bool isTransactional)
    {
        await Broker.Client.Admin.CreateTopicAsync("orders", 1, new() { MaxAttempts = 1 });
        await Jobs.EnqueueAsync("orders", Order);
        await using GoQueueGroupConsumer worker = CreateWorker();
        await using IAsyncEnumerator<GroupMessage> messages = worker.ReadAsync().GetAsyncEnumerator();
        await using GoQueueTransaction transaction = await Broker.Client.Transactions.BeginAsync("worker");
        await messages.MoveNextAsync();
        messages.Current.SetResult(1);

        await Assert.ThrowsAsync<GoQueueException>(() =>
            isTransactional ? transaction.AckAsync([messages.Current]) : messages.Current.AckAsync()
        );

        Assert.IsType<SettleFailure>(Assert.Single(Handled));
        Assert.Contains("jobHistoryMs", (await DeadLetterAsync()).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_declared_unique_schedule_has_one_pending_run()
    {
        await CreateQueueAsync();
        await StartAsync(static goqueue =>
            goqueue.AddUniqueSchedule("orders", "daily", Client.ScheduleRule.OfInterval(TimeSpan.FromDays(1)), new OrderPlaced(1))
        );

        await Broker.Client.Schedules.RunAsync("orders", "daily");

        await Assert.ThrowsAsync<GoQueueException>(() => Broker.Client.Schedules.RunAsync("orders", "daily"));
    }

    private Task<TopicDescription> CreateQueueAsync() => Jobs.CreateQueueAsync("orders", new() { Partitions = 1 });

    private GoQueueGroupConsumer CreateWorker() =>
        Broker.Client.CreateGroupConsumer(
            new()
            {
                Group = "orders",
                Topics = ["orders"],
                OnSettleFailed = Handled.Enqueue,
            }
        );
}
