using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Transactions;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>The state of a single job after transactions, redrives, delays and restarts.</summary>
public sealed class JobLookupTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task An_id_finds_the_jobs_of_transactions_Kafka_producers_and_schedules()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        ProducerIdentity aborted = await BeginAsync(broker);
        await broker.PublishAsync(partition, WithIdHeader(broker, "aborted", aborted));
        await EndAsync(broker, partition, aborted, isCommit: false);
        ProducerIdentity committed = await BeginAsync(broker);
        await broker.PublishAsync(partition, WithIdHeader(broker, "committed", committed));
        Assert.Equal(ErrorCode.OffsetNotAvailable, (await broker.TryActAsync(JobCalls.WithId(JobAction.Cancel, "committed"))).Error.Code);
        await EndAsync(broker, partition, committed, isCommit: true);
        await broker.PublishAsync(partition, WithIdHeader(broker, "kafka"));
        using SharedBuffer run = WithIdHeader(broker, "run");
        ScheduleRule daily = new() { EveryMillis = 86_400_000 };
        await broker.Schedules.CreateAsync(broker.Topics.Describe("orders").Value, "pulse", daily, null, run.Span.ToArray(), default);
        await broker.Schedules.ControlAsync(broker.Topics.Describe("orders").Value, "pulse", ScheduleAction.Run, null, default);
        await CountsAreAsync(broker, new JobCounts(3, 0, 0, 0, 0, 0));

        foreach (string id in (string[])["committed", "kafka", "run"])
        {
            Assert.Equal((JobState.Cancelled, true), (await broker.Api.ActAsync(JobAction.Cancel, id)).Outcome());
            Assert.Equal((JobState.Cancelled, false), (await broker.Api.ActAsync(JobAction.Cancel, id)).Outcome());
        }

        Assert.Equal(JobState.Unknown, await StateAsync(broker, "aborted"));
        Assert.Empty(await new Worker(broker.Groups, "billing", "orders").PollAsync());
    }

    [Theory]
    [InlineData(true, "a c")]
    [InlineData(false, "c")]
    [Trait("Speed", "Slow")]
    public async Task A_job_after_an_open_transaction_is_counted_listed_and_cancelled(bool commits, string expected)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        ProducerIdentity open = await BeginAsync(broker);
        await broker.PublishAsync(partition, WithIdHeader(broker, "a", open));
        await broker.PublishAsync(partition, Batches.WithIds("b=b", "c=c"));

        Assert.Equal(new JobCounts(2, 0, 0, 0, 0, 0), await broker.Api.CountJobsAsync());
        Assert.Equal("b c", await broker.Api.JobValuesAsync(JobState.Waiting));
        Assert.Equal((JobState.Cancelled, true), (await broker.Api.ActAsync(JobAction.Cancel, "b")).Outcome());
        JobResult blocked = await broker.TryActAsync(JobCalls.WithId(JobAction.DeadLetter, "c"));
        Assert.Equal((JobState.Waiting, ErrorCode.OffsetNotAvailable), (blocked.Job.State, blocked.Error.Code));

        await EndAsync(broker, partition, open, commits);
        Assert.Equal(expected, await new Worker(broker.Groups, "billing", "orders").PollValuesAsync());
    }

    [Theory]
    [InlineData(false, JobState.Cancelled, true)]
    [InlineData(true, JobState.Failed, false)]
    [Trait("Speed", "Slow")]
    public async Task An_id_follows_a_redrive_and_the_original_is_no_longer_dead(bool discards, JobState state, bool isChanged)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, name: "audit");
        await broker.PublishAsync(partition, Batches.WithIds("a=a"));
        long original = (await broker.TryActAsync(JobCalls.WithId(JobAction.DeadLetter, "a"))).Job.Offset.Value;
        await CountsAreAsync(broker, new JobCounts(0, 0, 0, 0, 0, 1));
        Assert.Equal(JobState.Dead, await StateAsync(broker, "a"));

        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice { IsDiscard = discards });
        await CountsAreAsync(broker, new JobCounts(discards ? 0 : 1, 0, 0, 0, 0, 0));

        Assert.Equal(JobState.Failed, (await broker.Api.ActAsync(JobAction.None, original)).Job.State);
        Assert.Equal((state, isChanged), (await broker.Api.ActAsync(JobAction.Cancel, "a")).Outcome());
        Assert.Empty(await new Worker(broker.Groups, "billing", "orders").PollAsync());
        Assert.Equal(new JobCounts(1, 0, 0, 0, 0, 0), await broker.Api.CountJobsAsync("audit"));
    }

    [Theory]
    [InlineData(true, JobState.Dead)]
    [InlineData(false, JobState.Failed)]
    [Trait("Speed", "Slow")]
    public async Task The_outcome_of_a_job_survives_a_restart(bool deadLetters, JobState rejected)
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            TopicPartition partition = await before.CreateAsync("orders");
            await before.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { DeadLetter = deadLetters });
            await before.PublishAsync(partition, Batches.WithIds("acked=a", "rejected=b", "stopped=c", "cancelled=d"));
            Worker worker = new(before.Groups, "billing", "orders");
            IReadOnlyList<Delivered> jobs = await worker.PollAsync(max: 3, Hour);
            await before.Api.ActAsync(JobAction.Cancel, "stopped");
            await before.Api.ActAsync(JobAction.Cancel, "cancelled");
            await worker.AckAsync(jobs[0], jobs[2]);
            await worker.SettleAsync(Settlement.Reject, [jobs[1]]);
            await CountsAreAsync(before, new JobCounts(0, 0, 0, 0, 0, deadLetters ? 1 : 0));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.Equal(
            (JobState.Finished, rejected, JobState.Cancelled, JobState.Cancelled),
            (
                await StateAsync(broker, "acked"),
                await StateAsync(broker, "rejected"),
                await StateAsync(broker, "stopped"),
                await StateAsync(broker, "cancelled")
            )
        );
    }

    [Fact]
    public async Task A_job_whose_outcome_is_no_longer_stored_is_settled_and_not_finished()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        int count = OutcomeHistory.MaxRanges + 1;
        Offset first = (await broker.PublishAsync(partition, Batches.Of([.. Enumerable.Repeat("a", 2 * count)]))).BaseOffset;
        foreach (int[] some in Enumerable.Range(0, count).Chunk(JobSelection.MaxPage))
        {
            await broker.Api.ActAsync(
                new JobActionRequest("billing", "orders", JobAction.Cancel)
                {
                    Positions = [.. some.Select(i => (partition.Partition, first + (2 * i)))],
                }
            );
        }

        Assert.Equal(JobState.Settled, (await broker.Api.ActAsync(JobAction.None, first.Value)).Job.State);
        Assert.Equal(JobState.Cancelled, (await broker.Api.ActAsync(JobAction.None, first.Value + 2)).Job.State);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_id_finds_a_delayed_job_after_it_has_ended()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        await broker.DelayAsync(partition, "a", TimeSpan.FromSeconds(1), "cancelled");
        await broker.DelayAsync(partition, "b", TimeSpan.FromSeconds(1), "acked");
        long removed = await broker.DelayAsync(partition, "c", Hour, "removed");
        await broker.Api.ActAsync(JobAction.Cancel, "cancelled");
        await broker.Delayed.CancelAsync(partition, new Offset(removed), default);
        Worker worker = new(broker.Groups, "billing", "orders");

        await worker.AckAsync(await broker.PollSoonAsync(worker));

        Assert.Equal((JobState.Cancelled, false), (await broker.Api.ActAsync(JobAction.Cancel, "cancelled")).Outcome());
        Assert.Equal((JobState.Finished, JobState.Cancelled), (await StateAsync(broker, "acked"), await StateAsync(broker, "removed")));
    }

    [Theory]
    [InlineData(1300, false)]
    [InlineData(5000, true)]
    [Trait("Speed", "Slow")]
    public async Task The_jobs_of_an_exhausted_key_are_throttled_before_a_poll_reaches_them(int count, bool isEstimate)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyConcurrency = 1 });
        foreach (string[] some in Enumerable.Repeat("k=" + new string('x', 400), count).Append("o=other").Chunk(100))
        {
            await broker.PublishAsync(partition, Batches.Keyed(some));
        }

        await new Worker(broker.Groups, "billing", "orders").PollAsync(max: 1, Hour);

        JobCounts counts = await broker.Api.CountJobsAsync();
        Assert.Equal((isEstimate, count), (counts.IsEstimate, (int)(counts.Waiting + counts.Throttled)));
        Assert.True(isEstimate || counts.Waiting == 1, counts.ToString());
        Assert.Equal("other", await broker.Api.JobValuesAsync(JobState.Waiting));
        List<Job> throttled = await broker.Api.ListJobsAsync(new JobSelection(JobState.Throttled, JobSelection.MaxPage));
        Assert.Equal(count - 1, throttled.Count(static job => job.Limit == DeliveryLimit.KeyConcurrency));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task A_transaction_of_an_earlier_leader_holds_only_its_own_jobs(bool isDurable)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        BrokerApi api = cluster["n2"].Broker.Api;
        await cluster["n1"].PublishAsync(Batches.Of("held", "leased", "cancelled", "kept"));
        await api.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { DurableLeases = isDurable, VisibilityMillis = 600_000 });
        Worker worker = new(api.Groups, "billing", "orders");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync(max: 2, wait: TimeSpan.FromSeconds(30));
        TransactionImage begun = (
            await api.Transactions.BeginAsync(new BeginRequest("writer", TimeSpan.FromMinutes(10), string.Empty), default)
        ).Require();
        ProducerIdentity producer = new(begun.ProducerId, begun.Epoch);
        SettleRequest ack = new("billing", Settlement.Acknowledge, [jobs[0].Receipt]) { Transaction = producer };
        Assert.Equal(ErrorCode.None, (await api.Groups.SettleAsync(ack, default)).Require()[0].Error.Code);

        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(
            async () => (await api.Jobs.CountAsync("billing", api.Topics.Describe("orders").Value, false, default)).IsOk,
            "a new leader responds"
        );

        Assert.Equal(isDurable ? "held leased" : "held", await api.JobValuesAsync(JobState.Running));
        Assert.Equal((isDurable ? JobState.Running : JobState.Cancelled, true), (await api.ActAsync(JobAction.Cancel, 1)).Outcome());
        Assert.Equal((JobState.Cancelled, true), (await api.ActAsync(JobAction.Cancel, 2)).Outcome());
        JobResult held = (await api.Jobs.ApplyAsync(JobCalls.At(JobAction.Cancel, 0), default)).Require().Results[0];
        Assert.Equal((JobState.Running, ErrorCode.OffsetNotAvailable), (held.Job.State, held.Error.Code));

        (await api.Transactions.EndAsync(new TransactionReference("writer", producer), true, default)).Require();
        Assert.Equal("kept", Assert.Single(await worker.PollAsync(wait: TimeSpan.FromSeconds(30))).Value);
    }

    private static async Task<TopicPartition> CreateAsync(TestBroker broker)
    {
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        return partition;
    }

    private static async Task<JobState> StateAsync(TestBroker broker, string id) =>
        (await broker.Api.ActAsync(JobAction.None, id)).Job.State;

    private static Task CountsAreAsync(TestBroker broker, JobCounts expected) =>
        Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(10));
                return await broker.Api.CountJobsAsync() == expected;
            },
            $"the counts are {expected}"
        );

    private static async Task<ProducerIdentity> BeginAsync(TestBroker broker)
    {
        TransactionImage begun = (
            await broker.Transactions.BeginAsync(new BeginRequest("writer", TimeSpan.FromMinutes(10), string.Empty), default)
        ).Require();
        return new ProducerIdentity(begun.ProducerId, begun.Epoch);
    }

    private static async Task EndAsync(TestBroker broker, TopicPartition partition, ProducerIdentity transaction, bool isCommit)
    {
        (await broker.Transactions.EndAsync(new TransactionReference("writer", transaction), isCommit, default)).Require();
        await Eventually.TrueAsync(() => broker.LoopOf(partition) is var log && log.StableEnd == log.LogEnd, "the marker is committed");
    }

    /// <summary>A message whose id is only a header, as a Kafka producer sends it. Its value is the id.</summary>
    private static SharedBuffer WithIdHeader(TestBroker broker, string id, ProducerIdentity? transaction = null)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: transaction is not null);
        RecordHeader[] headers = [RecordHeader.OfText(RecordId.HeaderName, id)];
        Assert.True(
            builder.TryAppend(UnixMillis.From(broker.Time), default, true, Encoding.UTF8.GetBytes(id), false, headers, int.MaxValue)
        );
        return transaction is { } producer ? builder.Build(producer.Id, producer.Epoch, -1) : builder.Build();
    }
}
