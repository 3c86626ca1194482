using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>A job queue, with durable leases and a history.</summary>
internal sealed class JobCases : ITopicCases
{
    private const string Group = "workers";

    public TopicSettingsPatch Settings => new() { JobHistoryMillis = 3_600_000, KeepUnsettled = true };

    public async Task PrepareAsync(Probe probe, TopicImage topic)
    {
        GroupSettings queue = new()
        {
            Topics = [topic.Name],
            IsJobQueue = true,
            DurableLeases = true,
        };
        await probe.MustAsync(api => api.GroupAdmin.DeclareAsync(new(Group, DeclareMode.Create, _ => queue), default));
        foreach (TopicPartition partition in Probe.All(topic))
        {
            await probe.PublishAsync(partition, $"old-{partition.Partition}");
        }
    }

    public async Task RunAsync(Probe probe, TopicImage topic)
    {
        IReadOnlyList<TopicImage> topics = await probe.MustAsync(api => api.Jobs.FindTopicsAsync(Group, null, default));
        JobCounts counts = await probe.MustAsync(api => api.Jobs.CountAsync(Group, topic, countsDead: true, default));
        probe.Counts(topic, counts.Waiting, counts.Unavailable, "the count of jobs");
        JobPage page = await probe.MustAsync(api => api.Jobs.ListAsync(Group, topics, new(JobState.Waiting, 100), default));
        probe.Covers(topic, page.Jobs.Select(static job => job.Partition.Partition), page.Unavailable, "the list of jobs");
        TopicPartition[] servable = probe.Servable(topic);
        if (servable.Length == 0)
        {
            return;
        }

        JobActionRequest lookup = new(Group, topic.Name, JobAction.None) { MessageIds = [$"old-{servable[0].Partition}"] };
        await ApplyAsync(probe, lookup, servable[0], JobState.Waiting);
        await QueueCases.SettleAsync(probe, new(Group, Settlement.Acknowledge, await QueueCases.LeaseAsync(probe, Group, topic)));
        await ApplyAsync(probe, lookup with { Wait = TimeSpan.FromMinutes(1) }, servable[0], JobState.Finished);
        await probe.MustAsync(api => api.Jobs.ListAsync(Group, topics, new(JobState.Finished, 100), default));

        await probe.PublishAsync(servable[0], "by-id");
        await ApplyAsync(probe, new(Group, topic.Name, JobAction.Cancel) { MessageIds = ["by-id"] }, servable[0], JobState.Cancelled);
        await probe.PublishAsync(servable[^1], "selected");
        JobActionRequest all = new(Group, topic.Name, JobAction.Cancel) { Selection = new(JobState.Waiting, 100) };
        await ApplyAsync(probe, all, servable[^1], JobState.Cancelled);

        // The first failure creates the dead-letter topic.
        foreach (TopicPartition partition in servable)
        {
            await probe.PublishAsync(partition, $"failing-{partition.Partition}");
        }

        await QueueCases.SettleAsync(probe, new(Group, Settlement.Reject, await QueueCases.LeaseAsync(probe, Group, topic)));
        await probe.MustAsync(api => api.Jobs.ListAsync(Group, topics, new(JobState.Dead, 100), default));
        await probe.MustAsync(api => api.Jobs.CountAsync(Group, topic, countsDead: true, default));
    }

    private static async Task ApplyAsync(Probe probe, JobActionRequest request, TopicPartition partition, JobState expected)
    {
        JobResults results = await probe.MustAsync(api => api.Jobs.ApplyAsync(request, default));
        SimulationFailure.Unless(
            results.Results.Any(one => one.Job.Partition == partition && one.Job.State == expected && one.Error.Code == ErrorCode.None),
            "A2",
            $"{request.Action} found no job in the state {expected}: {string.Join("; ", results.Results.Select(static one => (one.Job.State, one.Error)))}"
        );
    }
}
