using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>The life of a topic that is created during the faults, with a group that never read another topic.</summary>
internal static class NewTopicCases
{
    private const string Name = Probe.TopicPrefix + "new";
    private const string Group = "new-group";

    /// <param name="keepsDeleted">False if a node with a full disk may erase a deleted topic at any time.</param>
    public static async Task RunAsync(Probe probe, bool keepsDeleted)
    {
        TopicImage topic = await probe.CreateAsync(Name, 1);
        SimulationFailure.Unless(probe.IsWhole(topic), "A2", $"a new topic is placed on {topic.Partitions[0].Replicas}");
        TopicPartition partition = Probe.All(topic)[0];
        await probe.MustAsync(api => api.Topics.DescribeAsync(Name, topic.Id, default));
        await probe.PublishAsync(partition);
        await QueueCases.SettleAsync(probe, new(Group, Settlement.Reject, await QueueCases.LeaseAsync(probe, Group, topic)));
        await RedriveAsync(probe, DeadLetterTopic.Of(Name));

        GroupDescription described = await probe.MustAsync(api => api.Groups.DescribeAsync(Group, default));
        QueueCases.Covers(probe, topic, described.Partitions, "the description");
        await probe.MustAsync(api => api.Jobs.FindTopicsAsync(Group, null, default));
        await probe.MustAsync(api => api.Groups.DescribeLanesAsync(null, Group, default));
        await probe.MustAsync(api => api.Groups.ResetOffsetsAsync(new(Group, Name, new ResetTarget.Latest(), IsDryRun: false), default));
        await probe.MustAsync(api => api.Purges.PurgeAsync(new(Name, null, IsDryRun: false), default));
        await probe.MustAsync(api => api.Groups.DeleteAsync(Group, default));

        await probe.MustAsync(api => api.Topics.AddPartitionsAsync(Name, 2, null, default));
        TopicImage grown = await probe.MustAsync(api =>
            api.Topics.AddAssignedPartitionsAsync(Name, 3, [topic.Partitions[0].Replicas], default)
        );
        await probe.PublishAsync(Probe.All(grown)[^1]);
        await probe.MustAsync(api => api.Topics.DeleteAsync(Name, default));
        Result<TopicImage> restored = await probe.CallAsync(api => api.DeletedTopics.RestoreAsync(new(Name), default));
        probe.Succeeded(UnlessErased(restored.Error), "the restore");
        if (restored.IsOk)
        {
            await probe.MustAsync(api => api.Topics.DeleteByIdAsync(topic.Id, default));
            probe.Succeeded(
                UnlessErased(await probe.CallAsync(api => api.DeletedTopics.EraseAsync(Name, default)) ?? default),
                "the erasure"
            );
        }

        Error UnlessErased(Error error) => error.Code == ErrorCode.UnknownTopic && !keepsDeleted ? default : error;
    }

    private static async Task RedriveAsync(Probe probe, string deadLetters)
    {
        // Another node may have created the dead-letter topic. The server catches up before it reports an unknown topic.
        await probe.MustAsync(api => api.Offsets.CatchUpAsync(default));
        Redrive planned = await probe.MustAsync(api => api.Redrives.PlanAsync(deadLetters, new(), "probe", static _ => true, default));
        Redrive spare = await probe.MustAsync(api => api.Redrives.PlanAsync(deadLetters, new(), "probe", static _ => true, default));
        await probe.MustAsync(api => api.Redrives.CancelAsync(spare.Id, default));
        await probe.MustAsync(api => api.Redrives.StartAsync(planned.Id, default));
        Redrive redrive;
        for (
            int tries = 0;
            (redrive = await probe.MustAsync(api => api.Redrives.GetAsync(planned.Id, default))).State != RedriveState.Done;
            tries++
        )
        {
            SimulationFailure.Unless(tries < 100, "A2", $"a redrive does not end: {redrive.State} {redrive.Error}");
            await probe.PauseAsync(100);
        }

        SimulationFailure.Unless(redrive.Sent == 1, "A2", $"a redrive sent {redrive.Sent} messages instead of 1");
        await probe.CallAsync(api => api.Redrives.PauseAsync(planned.Id, default));
    }
}
