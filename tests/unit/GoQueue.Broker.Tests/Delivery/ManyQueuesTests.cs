using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Counts the work that a node does for one queue, or for none, while it holds other queues.</summary>
public sealed class ManyQueuesTests
{
    [Fact]
    public async Task Requests_about_one_queue_wake_no_partition_of_another()
    {
        Assert.Equal(await CountTurnsAsync(2), await CountTurnsAsync(40));

        static async Task<int> CountTurnsAsync(int queues)
        {
            await using TestBroker broker = await OpenAsync(queues);
            int before = broker.Turns.Requested;
            Assert.Equal(3, (await broker.Groups.DescribeAsync("q0", default)).Require().Partitions.Count);
            GroupImage group = broker.Metadata.Image.FindGroup("q0").Value;
            Assert.Single((await broker.Monitor.MeasureGroupAsync(group, default))!.Consumers);
            Assert.Single((await broker.Monitor.MeasureAsync(broker.Topics.Describe("q1").Value.Id, default)).Groups);
            Assert.Equal(ErrorCode.None, (await broker.Groups.DeleteAsync("q0", default)).Code);
            return broker.Turns.Requested - before;
        }
    }

    [Fact]
    public async Task Samples_and_sweeps_visit_only_the_queue_that_has_a_job()
    {
        await using TestBroker broker = await OpenAsync(20);
        await Eventually.TrueAsync(
            () =>
            {
                broker.Leader.Deliveries.Sweep(partition => broker.LoopOf(partition).LeadingEpoch);
                return broker.Leader.Deliveries.AwakeCount == 0;
            },
            "the deliveries become dormant"
        );
        await broker.Monitor.SampleAsync(default);
        int before = broker.Turns.Requested;
        await broker.Monitor.SampleAsync(default);
        Assert.Equal(before, broker.Turns.Requested);

        await broker.PublishAsync(new TopicPartition(broker.Topics.Describe("q7").Value.Id, default), Batches.Of("job"));
        Assert.Single(await new Worker(broker.Groups, "q7", "q7").PollAsync());
        await broker.Monitor.SampleAsync(default);

        Assert.InRange(broker.Leader.Deliveries.AwakeCount, 1, 3);
        Assert.Equal("q7", Assert.Single(broker.Monitor.Latest!.Queues, static one => one.Statistics.Lag > 0).Group.Name);
    }

    [Fact]
    public async Task A_description_finds_an_undeclared_topic_after_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker first = await OpenAsync(3, disk))
        {
            await new Worker(first.Groups, "q0", "q2").PollAsync();
        }

        await using TestBroker broker = TestBroker.Open(disk);

        Assert.Equal(
            ["q0", "q2"],
            (await broker.Groups.DescribeAsync("q0", default)).Require().Partitions.Select(static one => one.Topic).Distinct()
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_node_with_many_replicas_removes_the_files_of_an_erased_topic_after_its_next_inventory()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("wide", partitions: 1000);
        TopicPartition erased = await broker.CreateAsync("erased");

        Assert.Null(await broker.DeletedTopics.EraseAsync("erased", default));
        Assert.True(HasFiles());

        await broker.WhileTimePassesAsync(() => Eventually.TrueAsync(() => !HasFiles(), "the files are removed"));

        bool HasFiles() => broker.Disk.Root.Subdirectory("partitions").Exists(erased.ToString());
    }

    [Fact]
    public void Only_the_waiting_groups_that_are_due_or_affected_are_visited()
    {
        WaitingGroups waiting = new();
        TopicId[] topics = [.. Enumerable.Range(0, 3).Select(static _ => new TopicId(Guid.NewGuid()))];
        GroupDispatcher[] groups = [.. topics.Select((topic, i) => Wait(topic, TimeSpan.FromSeconds(i), hasPattern: i == 2))];

        Assert.Empty(waiting.TakeDue(TimeSpan.FromSeconds(4)));
        Assert.Equal([groups[0]], waiting.TakeDue(GroupDispatcher.RecheckInterval));
        Assert.Equal([groups[2]], waiting.AffectedBy([new TopicId(Guid.NewGuid())]));
        Assert.Equal(groups[1..].ToHashSet(), waiting.AffectedBy([topics[1]]).ToHashSet());

        groups[2].Invalidate();
        Assert.Equal([groups[2]], waiting.TakeDue(TimeSpan.Zero));

        GroupDispatcher Wait(TopicId topic, TimeSpan now, bool hasPattern)
        {
            GroupDispatcher dispatcher = new(new GroupId(Guid.NewGuid()), waiting);
            PollTicket poll = new();
            dispatcher.Bind(poll, [new TopicPartition(topic, default)]);
            dispatcher.BeginQuery(poll.Queue!.Entries, static _ => default, now);
            dispatcher.EndQuery(poll.Queue.Entries, new Readiness[] { new(default, 1, 0, false) }, long.MaxValue, now);
            dispatcher.Enqueue(poll, new TaskCompletionSource());
            waiting.Add(dispatcher, poll.Queue.Partitions, hasPattern);
            Assert.Empty(dispatcher.BeginDueQueries(static _ => default, now));
            return dispatcher;
        }
    }

    /// <summary>Each queue has been polled once.</summary>
    private static async Task<TestBroker> OpenAsync(int queues, VirtualDisk? disk = null)
    {
        TestBroker broker = TestBroker.Open(disk);
        foreach (string name in Enumerable.Range(0, queues).Select(static i => $"q{i}"))
        {
            await broker.CreateAsync(name, new() { KeepUnsettled = true }, partitions: 3);
            await broker.GroupAdmin.DeclareAsync(new() { Topics = [name] }, name: name);
            await new Worker(broker.Groups, name, name).PollAsync();
        }

        return broker;
    }
}
