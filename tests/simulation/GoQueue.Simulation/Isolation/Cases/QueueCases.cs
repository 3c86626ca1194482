using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>Shared groups: one that has read every partition, one with limits, and new ones.</summary>
internal sealed class QueueCases : ITopicCases
{
    private const string Old = "pollers";
    private const string Limited = "limited";

    /// <summary>Polls until the group has a message of each servable partition, and returns their receipts.</summary>
    public static async Task<List<Receipt?>> LeaseAsync(Probe probe, string group, TopicImage topic, MemberIdentity? member = null)
    {
        PollRequest request = new(
            group,
            member is null ? [topic.Name] : null,
            100,
            1 << 20,
            TimeSpan.FromSeconds(1),
            TimeSpan.FromMinutes(1)
        )
        {
            Member = member,
        };
        TopicPartition[] wanted = probe.Servable(topic);
        List<Receipt?> receipts = [];
        for (int polls = 0; wanted.Except(receipts.Select(static receipt => receipt!.Value.Partition)).Any(); polls++)
        {
            SimulationFailure.Unless(polls <= 2 * topic.Partitions.Count, "A3", $"{polls} polls of {group} missed a servable partition");
            using PollResult polled = await probe.MustAsync(api => api.Groups.PollAsync(request, default));
            receipts.AddRange(polled.ToReceipts());
        }

        return receipts.FindAll(receipt => wanted.Contains(receipt!.Value.Partition));
    }

    public static async Task SettleAsync(Probe probe, SettleRequest request)
    {
        if (request.Receipts.Count > 0)
        {
            foreach (SettleOutcome outcome in await probe.MustAsync(api => api.Groups.SettleAsync(request, default)))
            {
                probe.Succeeded(outcome.Error, $"{request.Settlement} in {request.Group}");
            }
        }
    }

    public static void Covers(Probe probe, TopicImage topic, IReadOnlyList<GroupPartition> partitions, string what)
    {
        ILookup<bool, PartitionIndex> isServed = partitions
            .Where(one => one.Partition.Topic == topic.Id)
            .ToLookup(static one => one.Error.Code == ErrorCode.None, static one => one.Partition.Partition);
        probe.Covers(topic, isServed[true], isServed[false], what);
    }

    public async Task PrepareAsync(Probe probe, TopicImage topic)
    {
        await DeclareAsync(probe, Limited, topic);
        await PublishAsync(probe, topic);
        await SettleAsync(probe, new(Old, Settlement.Acknowledge, await LeaseAsync(probe, Old, topic)));
    }

    public async Task RunAsync(Probe probe, TopicImage topic)
    {
        await PublishAsync(probe, topic);
        await DeclareAsync(probe, Limited, topic);
        await DeclareAsync(probe, "newly-declared", topic);
        foreach (string group in (string[])[Old, Limited, "newly-declared", "new-pollers"])
        {
            List<Receipt?> leases = await LeaseAsync(probe, group, topic);
            await SettleAsync(probe, new(group, Settlement.Extend, leases, TimeSpan.FromMinutes(1)));
            await SettleAsync(probe, new(group, Settlement.Return, leases, TimeSpan.Zero));
            await SettleAsync(probe, new(group, Settlement.Acknowledge, await LeaseAsync(probe, group, topic)));
        }

        // A poll that finds nothing ends when its wait does.
        PollRequest empty = new(Old, [topic.Name], 1, 1 << 20, TimeSpan.Zero, null);
        if (probe.Servable(topic) is [var partition, ..])
        {
            (await probe.MustAsync(api => api.Groups.PollAsync(empty, default))).Dispose();
            await probe.MustAsync(api => api.Groups.DescribeMessagesAsync(Old, partition, Offset.Zero, new Offset(10), default));
            ResetOffsetsRequest reset = new(Old, topic.Name, new ResetTarget.Earliest(), IsDryRun: false)
            {
                Partition = partition.Partition,
            };
            await probe.MustAsync(api => api.Groups.ResetOffsetsAsync(reset, default));
            await probe.MustAsync(api => api.GroupAdmin.InitializeOffsetsAsync(Limited, [partition], static _ => TimeSpan.Zero, default));
        }

        Covers(probe, topic, (await probe.MustAsync(api => api.Groups.DescribeAsync(Old, default))).Partitions, "the description");
        Covers(probe, topic, await probe.MustAsync(api => api.Groups.DescribeAsync(Limited, topic.Name, default)), "the lag");
        await probe.MustAsync(api => api.Groups.ListAsync(default));
        await probe.MustAsync(api => api.Groups.PauseAsync(Old, isPaused: true, default));
        await probe.MustAsync(api => api.Groups.PauseAsync(Old, isPaused: false, default));

        GroupImage limited = await DeclareAsync(probe, Limited, topic);
        await probe.CallAsync<GroupStatistics?>(api => new(api.Monitoring.MeasureGroupAsync(limited, default)));
        await probe.CallAsync<QueueCounts?>(api => new(api.Monitoring.CountAsync(limited.Id, topic.Id, default)));
        await probe.NeedsAllAsync(topic, api => api.Purges.PurgeAsync(new(topic.Name, Limited, IsDryRun: false), default));
        await probe.MustAsync(api => api.Groups.DeleteAsync(Old, default));
        await probe.MustAsync(api => api.Groups.DeleteIfAsync(Limited, static _ => true, default));
    }

    private static async Task PublishAsync(Probe probe, TopicImage topic)
    {
        foreach (TopicPartition partition in probe.Servable(topic))
        {
            await probe.PublishAsync(partition);
        }
    }

    private static Task<GroupImage> DeclareAsync(Probe probe, string group, TopicImage topic)
    {
        GroupSettings settings = new() { Topics = [topic.Name], Concurrency = group == Limited ? 100 : null };
        return probe.MustAsync(api => api.GroupAdmin.DeclareAsync(new(group, DeclareMode.CreateOrUpdate, _ => settings), default));
    }
}
