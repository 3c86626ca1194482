using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Multi-step operations that tests run to completion.</summary>
internal static class BrokerActions
{
    public static T Require<T>(this Result<T> result)
    {
        Assert.True(result.IsOk, result.Error.ToString());
        return result.Value;
    }

    public static TopicPartition[] PartitionsOf(this TestBroker broker, string name)
    {
        TopicImage topic = broker.Topics.Describe(name).Require();
        return [.. topic.Partitions.Select(partition => new TopicPartition(topic.Id, partition.Index))];
    }

    /// <summary>Plans and runs a redrive, and returns its final state.</summary>
    public static async Task<Redrive> RunRedriveAsync(this TestBroker broker, string deadLetters, RedriveChoice? choice = null)
    {
        Redrive job = (
            await broker.Redrives.PlanAsync(deadLetters, choice ?? new RedriveChoice(), "test", static _ => true, default)
        ).Require();
        (await broker.Redrives.StartAsync(job.Id, default)).Require();
        return await broker.FinishRedriveAsync(job);
    }

    /// <summary>Runs a redrive that has been started, and returns its final state.</summary>
    public static Task<Redrive> FinishRedriveAsync(this TestBroker broker, Redrive job) =>
        broker.RedriveUntilAsync(job, static seen => seen.State != RedriveState.Running, TimeSpan.FromMilliseconds(5));

    public static async Task<Redrive> RedriveUntilAsync(this TestBroker broker, Redrive job, Func<Redrive, bool> isReached, TimeSpan step)
    {
        using CancellationTokenSource stop = new();
        Task running = Task.Run(() => broker.RedriveAsync(stop.Token));
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(step);
                job = (await broker.Redrives.GetAsync(job.Id, default)).Require();
                return isReached(job);
            },
            "the redrive reaches the expected state"
        );
        await stop.CancelAsync();
        await Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(running.IsCompleted || job.State != RedriveState.Running ? TimeSpan.Zero : step);
                return running.IsCompleted;
            },
            "the runner stops"
        );
        await running;
        return job;
    }

    /// <summary>Applies retention and compaction to a topic whose segments close after one second.</summary>
    public static async Task CleanAsync(this TestBroker broker, string topic)
    {
        broker.Time.Advance(TimeSpan.FromSeconds(2));
        foreach (PartitionLoop loop in broker.PartitionsOf(topic).Select(broker.LoopOf))
        {
            await loop.MaintainAsync();
            if (loop.Topic.CleanupPolicy.Compacts())
            {
                await broker.WhileTimePassesAsync(() => loop.Maintenance.CompactAsync(loop.Topic, long.MaxValue, default));
            }
        }
    }

    public static Task AdvanceUntilAsync(this TestBroker broker, Func<bool> isReached, string what) =>
        Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(250));
                return isReached();
            },
            what
        );

    /// <summary>Waits until the maintenance loop has deleted two successive messages, and has thus completed a round.</summary>
    public static async Task AwaitRetentionAsync(this TestBroker broker)
    {
        TopicPartition probe = await broker.CreateAsync("probe", new TopicSettingsPatch { RetentionMillis = 1000 });
        for (int i = 0; i < 2; i++)
        {
            await broker.PublishAsync(probe, Batches.Of("a"));
            await broker.AdvanceUntilAsync(() => broker.LoopOf(probe).LogStart.Value > i, "retention has run");
        }
    }

    public static async Task<TopicPartition> AddPartitionAsync(this TestBroker broker, string topic)
    {
        (await broker.Topics.AddPartitionsAsync(topic, broker.PartitionsOf(topic).Length + 1, null, default)).Require();
        TopicPartition added = broker.PartitionsOf(topic)[^1];
        await broker.AdvanceUntilAsync(() => !broker.LoopOf(added).Options.AwaitsParent, "the split has ended");
        return added;
    }

    /// <summary>Makes a topic an SQS queue, and returns a consumer of the queue.</summary>
    public static async Task<Worker> DeclareQueueAsync(this TestBroker broker, string topic, int delayMillis = 0)
    {
        GroupSettings settings = new()
        {
            Topics = [topic],
            DurableLeases = true,
            Queue = new QueueSettings(delayMillis, "{}"),
        };
        GroupOrder order = QueueSettings.IsFifo(topic) ? GroupOrder.Key : GroupOrder.None;
        GroupImage group = await broker.GroupAdmin.DeclareAsync(settings, order: order, name: QueueSettings.GroupOf(topic));
        return new Worker(broker.Groups, group.Name, topic);
    }

    public static async Task<string[]> ValuesAsync(this Worker worker) =>
        [.. (await worker.PollAsync()).Select(static message => message.Value)];
}
