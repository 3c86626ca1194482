using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Controller;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delayed;

/// <summary>Recurring schedules on one broker, with the clock in the test's hand.</summary>
public sealed class RecurringTests
{
    private static readonly ScheduleRule EveryMinute = new() { EveryMillis = 60_000 };

    [Fact]
    public async Task DL9_each_run_is_there_once_at_its_time_and_the_next_follows_from_the_rule()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports");
        UnixMillis first = (await CreateAsync(broker, partition, "pulse", EveryMinute)).Value.NextRun;
        Assert.Equal(UnixMillis.From(broker.Time).Value + 60_000, first.Value);

        broker.Time.Advance(TimeSpan.FromMilliseconds(59_999));
        Assert.Empty(await RunsAsync(broker, partition));
        for (int i = 1; i <= 3; i++)
        {
            broker.Time.Advance(TimeSpan.FromSeconds(i == 1 ? 7 : 60)); // late by some seconds each time
            await Eventually.TrueAsync(async () => (await RunsAsync(broker, partition)).Count == i, "the run is there");
        }

        Assert.Equal([first.Value, first.Value + 60_000, first.Value + 120_000], await RunsAsync(broker, partition));
        Assert.Equal(
            first.Value + 180_000,
            (await broker.Schedules.GetAsync(Topic(broker, partition), "pulse", default)).Value.NextRun.Value
        );

        Assert.Equal(ErrorCode.None, (await broker.Schedules.DeleteAsync(Topic(broker, partition), "pulse", default)).Code);
        Assert.Equal(ErrorCode.UnknownSchedule, (await broker.Schedules.DeleteAsync(Topic(broker, partition), "pulse", default)).Code);
        Assert.Equal(0, (await broker.Delayed.ListAsync(Topic(broker, partition), 10, default)).Value.Count);
        broker.Time.Advance(TimeSpan.FromHours(1));
        await ScheduleAsync(broker, partition);
        await Eventually.TrueAsync(async () => (await RunsAsync(broker, partition)).Count == 4, "what was published later is there");
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task DL6_a_schedule_goes_on_when_a_clock_that_was_far_ahead_is_right_again()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports");
        await CreateAsync(broker, partition, "pulse", EveryMinute);
        broker.Time.Advance(TimeSpan.FromHours(1));
        await Eventually.TrueAsync(async () => (await RunsAsync(broker, partition)).Count == 1, "a run of the wrong time is there");
        broker.Time.AdjustTime(broker.Time.GetUtcNow().AddHours(-1));

        long right = UnixMillis.From(broker.Time).Value;
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(1));
                return (await RunsAsync(broker, partition)).Count > 1;
            },
            "the schedule goes on"
        );
        Assert.InRange((await RunsAsync(broker, partition))[1], right, right + 300_000);
    }

    /// <summary>
    /// Goal: a failover skips nothing, a long downtime is made up for once. Method: the broker is killed, and comes back after three
    /// minutes, then after three hours.
    /// </summary>
    [Theory]
    [InlineData(180, 3)]
    [InlineData(3 * 3600, 1)]
    [Trait("Speed", "Slow")]
    public async Task DL9_runs_that_were_missed_come_all_or_the_newest(int seconds, int expected)
    {
        VirtualDisk disk = new();
        TestBroker killed = TestBroker.Open(disk);
        TopicPartition partition = await killed.CreateAsync("reports");
        long first = (await CreateAsync(killed, partition, "pulse", EveryMinute)).Value.NextRun.Value;
        TimeSpan down = killed.Time.GetUtcNow() - DateTimeOffset.UnixEpoch + TimeSpan.FromSeconds(seconds + 30);
        disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker broker = TestBroker.Open(disk);
        broker.Time.Advance(down - (broker.Time.GetUtcNow() - DateTimeOffset.UnixEpoch));
        await Eventually.TrueAsync(async () => (await RunsAsync(broker, partition)).Count == expected, "what was missed is there");

        long newest = first - 60_000 + (seconds * 1000L);
        Assert.Equal(
            [.. Enumerable.Range(0, expected).Select(i => newest - ((expected - 1 - i) * 60_000L))],
            await RunsAsync(broker, partition)
        );
        Assert.Equal(newest + 60_000, (await broker.Schedules.GetAsync(Topic(broker, partition), "pulse", default)).Value.NextRun.Value);
    }

    /// <summary>
    /// Goal: a schedule that is behind everything delivered loses no run. Method: its first leader had a clock that was three minutes
    /// behind.
    /// </summary>
    [Fact]
    public async Task DL9_a_schedule_that_is_behind_the_others_catches_up()
    {
        VirtualDisk disk = new();
        TestBroker killed = TestBroker.Open(disk);
        TopicPartition partition = await killed.CreateAsync("reports");
        long late = UnixMillis.From(killed.Time).Value + 180_000;
        await ScheduleAsync(killed, partition, new UnixMillis(late));
        killed.Time.Advance(TimeSpan.FromSeconds(200));
        await Eventually.TrueAsync(async () => (await RunsAsync(killed, partition)).Count == 1, "a message is delivered");
        disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker broker = TestBroker.Open(disk); // its clock begins anew
        long first = (await CreateAsync(broker, partition, "pulse", EveryMinute)).Value.NextRun.Value;
        Assert.True(first < late);
        broker.Time.Advance(TimeSpan.FromSeconds(250));
        await Eventually.TrueAsync(async () => (await RunsAsync(broker, partition)).Count == 5, "all runs are there");

        Assert.Equal([late, first, first + 60_000, first + 120_000, first + 180_000], await RunsAsync(broker, partition));
    }

    [Fact]
    public async Task A_schedule_is_made_once_and_its_name_is_its_own()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports", partitions: 3);
        ScheduleDescription made = (await CreateAsync(broker, partition, "pulse", EveryMinute)).Value;
        broker.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(made.NextRun, (await CreateAsync(broker, partition, "pulse", EveryMinute)).Value.NextRun); // asked again
        Assert.Equal(
            ErrorCode.ScheduleAlreadyExists,
            (await CreateAsync(broker, partition, "pulse", EveryMinute with { EveryMillis = 5000 })).Error.Code
        );
        Assert.Equal(
            ErrorCode.ScheduleAlreadyExists,
            (await CreateAsync(broker, partition, "pulse", EveryMinute, "another message")).Error.Code
        );
        PartitionIndex elsewhere = new((made.Partition.Value + 1) % 3);
        using SharedBuffer batch = Batches.Of("ping");
        Assert.Equal(
            ErrorCode.ScheduleAlreadyExists,
            (await broker.Schedules.CreateAsync(Topic(broker, partition), "pulse", EveryMinute, elsewhere, batch.Span.ToArray(), default))
                .Error
                .Code
        );
        Assert.Equal(ErrorCode.InvalidArgument, (await CreateAsync(broker, partition, "every morning", EveryMinute)).Error.Code);
        Assert.Equal(
            ErrorCode.MessageTooLarge,
            (await CreateAsync(broker, partition, "large", EveryMinute, new string('x', 70_000))).Error.Code
        );

        WaitingMessage next = Assert.Single((await broker.Delayed.ListAsync(Topic(broker, partition), 10, default)).Value.Messages);
        Error refused = await broker.Delayed.CancelAsync(new TopicPartition(partition.Topic, next.Partition), next.Offset, default);
        Assert.Contains("'pulse'", refused.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0 6 1 * 2")]
    [InlineData("0 12 * * ? *")]
    public async Task Re_creating_a_legacy_schedule_keeps_its_meaning(string cron)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports");
        ScheduleRule rule = new() { Cron = cron };
        ScheduleDescription stored = (await CreateAsync(broker, partition, "old", rule with { IsLegacyCron = true })).Value;

        ScheduleDescription again = (await CreateAsync(broker, partition, "old", rule)).Value;

        Assert.Equal((true, stored.NextRun), (again.Rule.IsLegacyCron, again.NextRun));
        Assert.Equal(ErrorCode.ScheduleAlreadyExists, (await CreateAsync(broker, partition, "old", EveryMinute)).Error.Code);
    }

    [Fact]
    public async Task Matching_either_day_field_needs_format_level_2()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicImage topic = Topic(broker, await broker.CreateAsync("reports"));
        SharedMetadata cluster = new();
        await using NodeMetadata metadata = cluster.Join(new NodeId("n1"));
        cluster.Decide(new FormClusterCommand("cluster") { Level = FormatLevel.One });
        ScheduleRequests schedules = new(broker.Routes, new FormatGate(metadata, null), broker.Time);
        using SharedBuffer batch = Batches.Of("ping");

        Assert.True((await CreateCronAsync("weekly", "0 6 * * 2")).IsOk);
        Assert.Contains("older nodes", (await CreateCronAsync("either", "0 6 1 * 2")).Error.Detail, StringComparison.Ordinal);
        cluster.Decide(new RaiseLevelCommand(FormatLevel.Two));
        Assert.False((await CreateCronAsync("either", "0 6 1 * 2")).Value.Rule.IsLegacyCron);

        ValueTask<Result<ScheduleDescription>> CreateCronAsync(string name, string cron) =>
            schedules.CreateAsync(topic, name, new ScheduleRule { Cron = cron }, null, batch.Span.ToArray(), default);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_topic_has_a_thousand_schedules_at_most()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports", new TopicSettingsPatch { FlushMode = TopicFlushMode.None });
        for (int i = 0; i < 1000; i++)
        {
            Assert.True((await CreateAsync(broker, partition, $"s{i}", EveryMinute)).IsOk);
        }

        Assert.Equal(ErrorCode.TooManySchedules, (await CreateAsync(broker, partition, "more", EveryMinute)).Error.Code);
        Assert.Equal(1000, (await broker.Schedules.ListAsync(Topic(broker, partition), default)).Value.Schedules.Length);
        broker.Time.Advance(TimeSpan.FromMinutes(1));
        await Eventually.TrueAsync(async () => (await RunsAsync(broker, partition)).Count == 1000, "all of them have published");
    }

    [Fact]
    public async Task Upserts_that_race_with_due_runs_neither_skip_nor_duplicate_a_run()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports");
        long first = (await UpsertAsync(broker, partition, EveryMinute, "initial")).Value.NextRun.Value;
        for (int run = 1; run <= 20; run++)
        {
            Task<Result<ScheduleDescription>> upsert = UpsertAsync(broker, partition, EveryMinute, $"before {run}");
            broker.Time.Advance(TimeSpan.FromMinutes(1));
            Assert.True((await upsert).IsOk);
            Assert.True((await UpsertAsync(broker, partition, EveryMinute, $"after {run}")).IsOk);
            await Eventually.TrueAsync(async () => (await RunsAsync(broker, partition)).Count >= run, "the run is published");
        }

        Assert.Equal(Enumerable.Range(0, 20).Select(run => first + (run * 60_000L)), await RunsAsync(broker, partition));
    }

    [Fact]
    public async Task Create_and_upsert_stay_idempotent_after_partitions_are_added()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports");
        using SharedBuffer keyless = Batches.Keyed("=ping");
        byte[] batch = keyless.Span.ToArray();
        await broker.Schedules.CreateAsync(Topic(broker, partition), "pulse", EveryMinute, null, batch, default);
        TopicImage grown = (await broker.Topics.AddPartitionsAsync("reports", 16, null, default)).Value;
        Assert.NotEqual(partition.Partition, grown.PartitionOf("pulse"u8));

        Assert.Equal(
            partition.Partition,
            (await broker.Schedules.CreateAsync(grown, "pulse", EveryMinute, null, batch, default)).Value.Partition
        );
        Assert.Equal(
            partition.Partition,
            (await broker.Schedules.UpsertAsync(grown, "pulse", EveryMinute, null, batch, default)).Value.Partition
        );
    }

    [Fact]
    public async Task An_upsert_leaves_one_schedule_and_one_pending_run()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports", partitions: 2);
        TopicImage topic = Topic(broker, partition);
        ScheduleRule hourly = new() { EveryMillis = 3_600_000 };
        PartitionIndex other = new(1 - (await UpsertAsync(broker, partition, EveryMinute, "a")).Value.Partition.Value);

        Assert.True((await UpsertAsync(broker, partition, EveryMinute, "a", other)).IsOk);
        Assert.True((await UpsertAsync(broker, partition, hourly, "a")).IsOk);
        Assert.Equal(ErrorCode.MessageTooLarge, (await UpsertAsync(broker, partition, EveryMinute, new string('x', 70_000))).Error.Code);

        ScheduleDescription stored = Assert.Single((await broker.Schedules.ListAsync(topic, default)).Value.Schedules);
        Assert.Equal((other, UnixMillis.From(broker.Time).Value + hourly.EveryMillis), (stored.Partition, stored.NextRun.Value));
        Assert.Single((await broker.Delayed.ListAsync(topic, 10, default)).Value.Messages);
    }

    [Fact]
    public async Task An_upsert_keeps_the_legacy_meaning_until_the_expression_changes()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("reports");
        ScheduleRule rule = new() { Cron = "0 6 1 * 2" };
        await UpsertAsync(broker, partition, rule with { IsLegacyCron = true }, "a");

        Assert.True((await UpsertAsync(broker, partition, rule, "b")).Value.Rule.IsLegacyCron);
        Assert.False((await UpsertAsync(broker, partition, rule with { Cron = "0 7 1 * 2" }, "b")).Value.Rule.IsLegacyCron);
    }

    [Fact]
    public async Task Concurrent_upserts_for_different_partitions_leave_one_schedule()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", partitions: 4);

        Result<ScheduleDescription>[] stored = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(index => UpsertAsync(broker, partition, EveryMinute, "ping", new PartitionIndex(index)))
        );

        Assert.All(stored, static one => Assert.True(one.IsOk, one.Error.ToString()));
        Assert.Single((await broker.Schedules.ListAsync(Topic(broker, partition), default)).Require().Schedules);
    }

    [Fact]
    public async Task Of_concurrent_creations_for_different_partitions_exactly_the_stored_one_succeeds()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicImage topic = Topic(broker, await broker.CreateAsync("orders", partitions: 4));
        using SharedBuffer built = Batches.Of("ping");
        byte[] batch = built.Span.ToArray();
        for (int round = 0; round < 50; round++)
        {
            string name = $"pulse-{round}";
            Result<ScheduleDescription>[] results = await Task.WhenAll(
                Enumerable
                    .Range(0, 4)
                    .Reverse()
                    .Select(index =>
                        Task.Run(async () =>
                            await broker.Schedules.CreateAsync(topic, name, EveryMinute, new PartitionIndex(index), batch, default)
                        )
                    )
            );

            ScheduleDescription stored = Assert.Single((await broker.Schedules.ListAsync(topic, default)).Require().Schedules, one =>
                one.Name == name
            );
            Assert.Equal(stored.Partition, Assert.Single(results, static one => one.IsOk).Value.Partition);
        }
    }

    private static async Task<Result<ScheduleDescription>> UpsertAsync(
        TestBroker broker,
        TopicPartition partition,
        ScheduleRule rule,
        string value,
        PartitionIndex? target = null
    )
    {
        using SharedBuffer batch = Batches.Of(value);
        return await broker.Schedules.UpsertAsync(Topic(broker, partition), "pulse", rule, target, batch.Span.ToArray(), default);
    }

    private static async Task<Result<ScheduleDescription>> CreateAsync(
        TestBroker broker,
        TopicPartition partition,
        string name,
        ScheduleRule rule,
        string value = "ping"
    )
    {
        using SharedBuffer batch = Batches.Of(value);
        return await broker.Schedules.CreateAsync(Topic(broker, partition), name, rule, null, batch.Span.ToArray(), default);
    }

    private static async Task ScheduleAsync(TestBroker broker, TopicPartition partition, UnixMillis? dueAt = null)
    {
        using SharedBuffer batch = Batches.Of("later");
        Assert.True(
            (
                await broker.Delayed.ScheduleAsync(
                    partition,
                    [new DelayedMessage(dueAt ?? UnixMillis.From(broker.Time), batch.Span.ToArray())]
                )
            ).IsOk
        );
    }

    private static TopicImage Topic(TestBroker broker, TopicPartition partition) =>
        broker.Topics.List().Single(topic => topic.Id == partition.Topic);

    /// <summary>When the messages that readers see were due, as their headers say.</summary>
    private static async Task<List<long>> RunsAsync(TestBroker broker, TopicPartition partition)
    {
        List<long> runs = [];
        Offset next = Offset.Zero;
        while (true)
        {
            using FetchResult result = await broker.Partitions.FetchAsync(
                new FetchRequest(partition, next, 1 << 20, TimeSpan.Zero),
                CancellationToken.None
            );
            Assert.True(result.IsOk, result.Error.ToString());
            if (result.Slices.Count == 0)
            {
                return runs;
            }

            foreach (BufferSlice slice in result.Slices)
            {
                foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
                {
                    using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
                    foreach (Core.Records.Record record in reader.Header.IsControl ? default : reader)
                    {
                        Assert.True(record.Headers.TryGetLast("goqueue-deliver-at"u8, out RecordHeaderView dueAt));
                        runs.Add(long.Parse(dueAt.Value, null));
                    }
                }
            }

            next = result.NextOffset;
        }
    }
}
