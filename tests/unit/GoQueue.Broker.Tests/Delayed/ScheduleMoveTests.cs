using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Schedule;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delayed;

/// <summary>Schedules that move to another partition, after an upsert or because partitions were added.</summary>
[Trait("Speed", "Slow")]
public sealed class ScheduleMoveTests
{
    private static readonly ScheduleRule Daily = new() { EveryMillis = 86_400_000 };

    [Theory]
    [InlineData(Partitioner.Ranges)]
    [InlineData(Partitioner.Murmur2)]
    [InlineData(Partitioner.Crc32)]
    public async Task A_schedule_follows_its_key_to_an_added_partition_unless_it_names_its_partition(Partitioner partitioner)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", new TopicSettingsPatch { Partitioner = partitioner });
        string[] keys = ["k1", "k2", "k3", "k4", "k5", "k6"];
        UnixMillis due = UnixMillis.None;
        foreach (string key in keys)
        {
            due = (await UpsertAsync(broker, key, key)).NextRun;
            await UpsertAsync(broker, $"pinned-{key}", key, new PartitionIndex(0));
            await UpsertAsync(broker, $"paused-{key}", key);
            await ControlAsync(broker, $"paused-{key}", ScheduleAction.Pause);
        }

        await broker.WhileTimePassesAsync(async () => (await broker.Topics.AddPartitionsAsync("orders", 3, null, default)).Require());
        Assert.Contains(keys, key => PartitionOf(broker, key).Value > 0);

        await MovedAsync(
            broker,
            keys.SelectMany(key =>
                new[]
                {
                    (key, PartitionOf(broker, key)),
                    ($"pinned-{key}", new PartitionIndex(0)),
                    ($"paused-{key}", PartitionOf(broker, key)),
                }
            )
        );
        Assert.All((await broker.Schedules.ListAsync(Topic(broker), default)).Require().Schedules, one =>
            Assert.Equal(one.Name.StartsWith("paused", StringComparison.Ordinal) ? UnixMillis.None : due, one.NextRun)
        );
        Assert.Equal(2 * keys.Length, (await broker.Delayed.ListAsync(Topic(broker), 100, default)).Require().Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_interrupted_move_is_completed_and_publishes_its_run_once(bool wasHandedOver)
    {
        VirtualDisk disk = new();
        string key;
        await using (TestBroker before = TestBroker.Open(disk))
        {
            TopicPartition old = await before.CreateAsync("orders");
            await before.WhileTimePassesAsync(async () => (await before.Topics.AddPartitionsAsync("orders", 2, null, default)).Require());
            key = Enumerable.Range(0, 100).Select(static i => $"k{i}").First(one => PartitionOf(before, one).Value == 1);
            before.Leader.Due.Mover = null;
            await UpsertAsync(before, "pulse", key, old.Partition);
            RecurringSchedule stored = (
                await before.LoopOf(old).InspectAsync(static state => state.Schedule.Recurring.Values.Single())
            ).Require();
            SharedBuffer mark = ScheduleRecords.Changed(stored with { IsPinned = false, IsMoving = true }, UnixMillis.From(before.Time));
            Assert.True((await before.LoopOf(old).AppendStateAsync(mark, before.LoopOf(old).LeadingEpoch)).IsOk);
            if (wasHandedOver)
            {
                RecurringOperation handover = new("pulse", ScheduleRules.Read(stored.Rule.Span), stored.Batch)
                {
                    InheritedRun = stored.DueAt,
                };
                using OperationReply reply = await before.Routes.OperateAsync(
                    before.PartitionsOf("orders")[1],
                    handover.ToOperation(),
                    default
                );
                Assert.Equal(ErrorCode.None, reply.Error.Code);
            }

            Assert.Single((await before.Schedules.ListAsync(Topic(before), default)).Require().Schedules);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        await MovedAsync(broker, [("pulse", new PartitionIndex(1))]);
        broker.Time.Advance(TimeSpan.FromHours(25));

        Delivered run = Assert.Single(await broker.PollSoonAsync(new Worker(broker.Groups, "billing", "orders")));
        Assert.Equal(1, run.Partition.Partition.Value);
        Assert.Equal(1, (await broker.Delayed.ListAsync(Topic(broker), 100, default)).Require().Count);
    }

    [Fact]
    public async Task An_upsert_into_another_partition_keeps_the_pause_the_last_run_and_the_run_id()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", partitions: 2);
        await UpsertAsync(broker, "pulse", "k", new PartitionIndex(0));
        await ControlAsync(broker, "pulse", ScheduleAction.Pause);
        UnixMillis ranAt = (await ControlAsync(broker, "pulse", ScheduleAction.Run, "r1")).LastRun;
        broker.Time.Advance(TimeSpan.FromSeconds(1));

        ScheduleDescription moved = await UpsertAsync(broker, "pulse", "k", new PartitionIndex(1));
        Offset end = broker.LoopOf(broker.PartitionsOf("orders")[1]).LogEnd;

        Assert.Equal((1, true, ranAt), (moved.Partition.Value, moved.IsPaused, moved.LastRun));
        Assert.Equal(ranAt, (await ControlAsync(broker, "pulse", ScheduleAction.Run, "r1")).LastRun);
        Assert.Equal(end, broker.LoopOf(broker.PartitionsOf("orders")[1]).LogEnd);
    }

    [Fact]
    public async Task A_schedule_that_was_paused_before_its_first_run_survives_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.CreateAsync("orders");
            await UpsertAsync(before, "pulse", "k");
            await ControlAsync(before, "pulse", ScheduleAction.Pause);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.True((await broker.Schedules.GetAsync(Topic(broker), "pulse", default)).Require().IsPaused);
    }

    private static TopicImage Topic(TestBroker broker) => broker.Topics.Describe("orders").Require();

    private static PartitionIndex PartitionOf(TestBroker broker, string key) => Topic(broker).PartitionOf(Encoding.UTF8.GetBytes(key));

    private static async Task<ScheduleDescription> ControlAsync(
        TestBroker broker,
        string name,
        ScheduleAction action,
        string? runId = null
    ) => (await broker.Schedules.ControlAsync(Topic(broker), name, action, runId, default)).Require();

    private static async Task<ScheduleDescription> UpsertAsync(TestBroker broker, string name, string key, PartitionIndex? partition = null)
    {
        using SharedBuffer batch = Batches.Keyed($"{key}=run");
        return (await broker.Schedules.UpsertAsync(Topic(broker), name, Daily, partition, batch.Span.ToArray(), default)).Require();
    }

    /// <summary>Waits until the partitions store exactly the expected schedules.</summary>
    private static Task MovedAsync(TestBroker broker, IEnumerable<(string Name, PartitionIndex Partition)> expected) =>
        Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(50));
                HashSet<(string Name, PartitionIndex Partition)> stored = [];
                foreach (TopicPartition partition in broker.PartitionsOf("orders"))
                {
                    Result<RecurringSchedule[]> own = await broker
                        .LoopOf(partition)
                        .InspectAsync(static state => state.Schedule.Recurring.Values.ToArray());
                    stored.UnionWith(own.Require().Select(one => (one.Name, partition.Partition)));
                }

                return stored.SetEquals(expected);
            },
            "each schedule is in its partition"
        );
}
