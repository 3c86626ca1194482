using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Redriving;

public sealed class RedriveTests
{
    /// <summary>Each life of the broker sends one letter at once, and would wait long for the next.</summary>
    [Fact]
    public async Task Q12_a_redrive_goes_on_after_each_restart_and_sends_every_letter_once()
    {
        const int Lives = 3;
        VirtualDisk disk = new();
        long id = 0;
        for (int life = 1; life <= Lives; life++)
        {
            await using TestBroker broker = TestBroker.Open(disk);
            if (life == 1)
            {
                await GiveUpAsync(broker, "a", "b", "c");
                Redrive plan = await PlanAsync(broker, new RedriveChoice { Rate = 0.01, AllGroups = true });
                id = plan.Id;
                Assert.Equal((Lives, "jobs"), (plan.Letters, Assert.Single(plan.Targets).Topic));
                Assert.True((await broker.Redrives.StartAsync(id, CancellationToken.None)).IsOk);
            }

            await RunUntilAsync(broker, id, redrive => redrive.Sent >= life);
        }

        await using TestBroker last = TestBroker.Open(disk);
        Redrive done = await RunUntilAsync(last, id, static redrive => redrive.State != RedriveState.Running);
        Assert.Equal((RedriveState.Done, Lives), (done.State, done.Sent));
        // as it was published, and as it was sent again
        Assert.Equal(["a", "a", "b", "b", "c", "c"], (await ReadAsync(last, "jobs")).Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_letter_that_cannot_be_stored_is_named_and_stays_until_it_can()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("small", new TopicSettingsPatch { MaxMessageBytes = 1024 });
        await GiveUpAsync(broker, "one", new string('x', 2000), "two");
        long id = (await PlanAsync(broker, new RedriveChoice { To = "small" })).Id;
        await broker.Redrives.StartAsync(id, CancellationToken.None);
        Redrive failed = await RunUntilAsync(broker, id, static redrive => redrive.State != RedriveState.Running);
        Assert.Equal((RedriveState.Failed, 2, 1), (failed.State, failed.Sent, failed.Failed));
        Assert.Contains("offset", failed.Error, StringComparison.Ordinal);
        Assert.Contains("1024 bytes", failed.Error, StringComparison.Ordinal);

        await broker.Topics.AlterAsync("small", new TopicSettingsPatch { MaxMessageBytes = 4096 }, null, CancellationToken.None);
        Assert.True((await broker.Redrives.StartAsync(id, CancellationToken.None)).IsOk);
        Assert.Equal(
            (RedriveState.Done, 3),
            await RunUntilAsync(broker, id, static redrive => redrive.State != RedriveState.Running) is var done
                ? (done.State, done.Sent)
                : default
        );
        Assert.Equal(3, (await ReadAsync(broker, "small")).Count);
    }

    [Fact]
    public async Task A_pause_and_a_cancellation_leave_the_rest_and_what_is_over_does_not_begin_again()
    {
        await using TestBroker broker = TestBroker.Open();
        await GiveUpAsync(broker, "a", "b", "c");
        long id = (await PlanAsync(broker, new RedriveChoice { Max = 2 })).Id;
        Assert.Equal(ErrorCode.PreconditionFailed, (await broker.Redrives.PauseAsync(id, CancellationToken.None)).Error.Code);
        await broker.Redrives.StartAsync(id, CancellationToken.None);
        Assert.Equal(RedriveState.Paused, (await broker.Redrives.PauseAsync(id, CancellationToken.None)).Value.State);
        await broker.Redrives.StartAsync(id, CancellationToken.None);
        Assert.Equal(
            (RedriveState.Done, 2),
            await RunUntilAsync(broker, id, static redrive => redrive.State != RedriveState.Running) is var done
                ? (done.State, done.Sent)
                : default
        );
        Assert.Equal(ErrorCode.PreconditionFailed, (await broker.Redrives.StartAsync(id, CancellationToken.None)).Error.Code);

        Redrive rest = await PlanAsync(broker, new RedriveChoice());
        Assert.Equal(1, rest.Letters);
        Assert.Equal(RedriveState.Cancelled, (await broker.Redrives.CancelAsync(rest.Id, CancellationToken.None)).Value.State);
        Assert.Equal(ErrorCode.PreconditionFailed, (await broker.Redrives.StartAsync(rest.Id, CancellationToken.None)).Error.Code);
        Assert.Equal([rest.Id, id], broker.Redrives.List().Select(static redrive => redrive.Id));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Dead_lettering_and_redrive_keep_the_order_across_priorities()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition jobs = await broker.CreateAsync("jobs");
        TopicPartition target = await broker.CreateAsync("target");
        string[] values = [.. Enumerable.Range(0, 20).Select(static i => $"v{i}")];
        for (int i = 0; i < values.Length; i++)
        {
            await broker.PublishAsync(jobs, Batches.Of((PriorityLane)(i % 5), values[i]));
        }

        Worker worker = new(broker.Groups, "workers", "jobs");
        await broker.WhileTimePassesAsync(async () => await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
        long id = (await PlanAsync(broker, new RedriveChoice { To = "target", Rate = 14 })).Id; // seven per transaction
        await broker.Redrives.StartAsync(id, CancellationToken.None);
        await RunUntilAsync(broker, id, static redrive => redrive.State != RedriveState.Running);

        Assert.Equal(values, (await broker.ReadAllAsync(target)).Select(static record => record.Split('=')[1]).Where(values.Contains));
    }

    private static async Task GiveUpAsync(TestBroker broker, params string[] messages)
    {
        await broker.PublishAsync(await broker.CreateAsync("jobs"), Batches.Of(messages));
        Worker worker = new(broker.Groups, "workers", "jobs");
        await broker.WhileTimePassesAsync(async () =>
            await worker.SettleAsync(Settlement.Reject, await worker.PollAsync(), reason: "cannot work")
        );
    }

    private static async Task<Redrive> PlanAsync(TestBroker broker, RedriveChoice choice)
    {
        Result<Redrive> planned = await broker.Redrives.PlanAsync("jobs.dlq", choice, "ann", static _ => true, CancellationToken.None);
        Assert.True(planned.IsOk, planned.Error.ToString());
        return planned.Value;
    }

    /// <summary>Lets the node work, while time passes, until it has come so far; then it stops as for an end of the process.</summary>
    private static async Task<Redrive> RunUntilAsync(TestBroker broker, long id, Func<Redrive, bool> isThere)
    {
        using CancellationTokenSource stop = new();
        Task running = Task.Run(() => broker.RedriveAsync(stop.Token));
        Redrive? now = null;
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(20));
                now = (await broker.Redrives.GetAsync(id, CancellationToken.None)).Value;
                return isThere(now);
            },
            "the redrive has come so far"
        );
        stop.Cancel();
        await broker.WhileTimePassesAsync(() => running);
        return now!;
    }

    private static async Task<List<string>> ReadAsync(TestBroker broker, string topic)
    {
        List<string> all = [];
        Worker reader = new(broker.Groups, "readers", topic);
        while (await reader.PollAsync() is { Count: > 0 } some)
        {
            all.AddRange(some.Select(static message => message.Value));
        }

        return all;
    }
}
