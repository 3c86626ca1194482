using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>Delayed messages and recurring schedules.</summary>
internal sealed class DelayCases : ITopicCases
{
    private static readonly ScheduleRule Daily = new() { EveryMillis = 86_400_000 };

    public async Task PrepareAsync(Probe probe, TopicImage topic)
    {
        foreach (TopicPartition partition in Probe.All(topic))
        {
            await ScheduleAsync(probe, partition, probe.Tomorrow, NameOf(partition));
            await probe.MustAsync(api =>
                api.Schedules.CreateAsync(topic, NameOf(partition), Daily, partition.Partition, probe.Batch(), default)
            );
        }
    }

    public async Task RunAsync(Probe probe, TopicImage topic)
    {
        WaitingMessages waiting = await probe.MustAsync(api => api.Delayed.ListAsync(topic, 100, default));
        probe.Covers(topic, waiting.Messages.Select(static one => one.Partition), waiting.Unavailable, "the list of delayed messages");
        DelayStats statistics = await probe.MustAsync(api => api.Delayed.DescribeAsync(topic, default));
        probe.Counts(topic, statistics.Pending / 2, statistics.Unavailable, "the count of delayed messages"); // a schedule has one too
        ScheduleList listed = await probe.MustAsync(api => api.Schedules.ListAsync(topic, default));
        probe.Covers(topic, listed.Schedules.Select(static one => one.Partition), listed.Unavailable, "the list of schedules");
        if (probe.Servable(topic) is not [.., var partition])
        {
            return;
        }

        string name = NameOf(partition);
        Offset id = (await probe.MustAsync(api => api.Delayed.FindAsync(topic, name, default))).Offset;
        await probe.MustAsync(api => api.Delayed.GetAsync(partition, id, default));
        await probe.MustAsync(api => api.Delayed.MoveAsync(partition, id, probe.Tomorrow, default));
        await probe.MustAsync(api =>
            api.Delayed.ChangeAsync(topic, name, (at, offset) => api.Delayed.CancelAsync(at, offset, default), default)
        );

        // An application declares its schedules at every start.
        await probe.MustAsync(api => api.Schedules.CreateAsync(topic, name, Daily, partition.Partition, probe.Batch(), default));
        await probe.MustAsync(api =>
            api.Schedules.UpsertAsync(topic, name, Daily with { EveryMillis = 3_600_000 }, null, probe.Batch(), default)
        );
        await probe.MustAsync(api => api.Schedules.GetAsync(topic, name, default));
        await probe.MustAsync(api => api.Schedules.ControlAsync(topic, name, ScheduleAction.Run, null, default));
        await probe.MustAsync(api => api.Schedules.DeleteAsync(topic, name, default));

        // Any partition may have a schedule with the new name.
        await probe.NeedsAllAsync(topic, api =>
            api.Schedules.CreateAsync(topic, "new", Daily, partition.Partition, probe.Batch(), default)
        );

        Offset soon = await ScheduleAsync(probe, partition, new UnixMillis(probe.Now.Value + 100), "soon");
        for (int tries = 0; (await probe.CallAsync(api => api.Delayed.GetAsync(partition, soon, default))).IsOk; tries++)
        {
            SimulationFailure.Unless(tries < 50, "A2", $"a delayed message of partition {partition.Partition} is not delivered");
            await probe.PauseAsync(100);
        }
    }

    private static string NameOf(TopicPartition partition) => $"in-{partition.Partition}";

    private static async Task<Offset> ScheduleAsync(Probe probe, TopicPartition partition, UnixMillis due, string key)
    {
        DelayedMessage message = new(due, probe.Batch(headers: RecordHeader.OfText(DelayHeaders.ScheduleKey, key)));
        PublishReceipt receipt = await probe.CallAsync(api => api.Delayed.ScheduleAsync(partition, [message]));
        probe.Succeeded(receipt.Error, "a delayed publish");
        return receipt.BaseOffset;
    }
}
