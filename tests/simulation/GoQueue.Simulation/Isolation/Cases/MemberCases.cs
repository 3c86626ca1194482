using GoQueue.Broker.Groups;
using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>Exclusive groups, with native members and with Kafka's offsets.</summary>
internal sealed class MemberCases : ITopicCases
{
    private const string Native = "members";
    private const string Kafka = "kafka";

    public async Task PrepareAsync(Probe probe, TopicImage topic)
    {
        foreach (TopicPartition partition in Probe.All(topic))
        {
            await probe.PublishAsync(partition);
        }

        CommittedPosition[] starts = [.. Probe.All(topic).Select(static one => new CommittedPosition(one, Offset.Zero))];
        await probe.MustAsync(api => api.Groups.CommitAsync(new(Native, null, starts), default));
        await CommitAsKafkaAsync(probe, Probe.All(topic)[..1]);
    }

    public async Task RunAsync(Probe probe, TopicImage topic)
    {
        TopicPartition[] servable = probe.Servable(topic);
        JoinRequest join = new(Native, [topic.Name], GroupType.Exclusive, null, null, "probe");
        Membership joined = await probe.MustAsync(api => api.Groups.JoinAsync(join, default));
        HeartbeatRequest beat = new(Native, joined.Member, joined.Epoch, joined.Assignment);
        HeartbeatResult state = await probe.MustAsync(api => api.Groups.HeartbeatAsync(beat, default));
        MemberIdentity member = new(joined.Member, state.Epoch);
        List<Receipt?> leases = await QueueCases.LeaseAsync(probe, Native, topic, member);
        if (servable.Length > 0)
        {
            // A member that has lost a response asks for its messages again.
            PollRequest resumed = new(Native, null, 100, 1 << 20, TimeSpan.Zero, null)
            {
                Member = member,
                IsResumed = true,
                Received = ReceivedDeliveries.Nothing,
            };
            (await probe.MustAsync(api => api.Groups.PollAsync(resumed, default))).Dispose();
            CommittedPosition[] ends = [.. leases.Select(static one => new CommittedPosition(one!.Value.Partition, one.Value.First.Next))];
            await probe.MustAsync(api => api.Groups.CommitAsync(new(Native, member, ends), default));
            await probe.MustAsync(api => api.Groups.PositionsAsync(Native, servable, default));
        }

        QueueCases.Covers(
            probe,
            topic,
            (await probe.MustAsync(api => api.Groups.DescribeAsync(Native, default))).Partitions,
            "the description"
        );
        await probe.MustAsync(api => api.Groups.DescribeMembersAsync(Native, default));
        await probe.MustAsync(api => api.Groups.LeaveAsync(Native, joined.Member, default));
        await RunKafkaAsync(probe, topic);
    }

    /// <summary>Kafka's offsets need no partition leader.</summary>
    private static async Task RunKafkaAsync(Probe probe, TopicImage topic)
    {
        await probe.MustAsync(api => api.Offsets.CatchUpAsync(default));
        IReadOnlyList<FetchedOffset> fetched = await probe.MustAsync(api => api.Offsets.FetchAsync(Kafka, Probe.All(topic), default));
        ILookup<bool, PartitionIndex> isUnknown = fetched.ToLookup(
            static one => one.IsUnknown,
            static one => one.Committed.Partition.Partition
        );
        probe.Covers(topic, isUnknown[false], isUnknown[true], "the offset fetch");
        await probe.MustAsync(api => api.Offsets.FetchAsync(Kafka, null, default));
        await CommitAsKafkaAsync(probe, Probe.All(topic));
        await probe.MustAsync(api => api.Offsets.DeleteAsync(Kafka, probe.Servable(topic), default));

        JoinRequest join = new("classic", [], GroupType.Exclusive, null, null, "probe") { IsAssignedByMembers = true };
        Membership joined = await probe.MustAsync(api => api.Groups.JoinAsync(join, default));
        await probe.MustAsync(api => api.Groups.StepAsync("classic", joined.Member, new RoundStep.Describe(), default));
        await probe.MustAsync(api => api.Groups.RemoveMemberAsync("classic", joined.Member, default));
    }

    private static Task CommitAsKafkaAsync(Probe probe, TopicPartition[] partitions)
    {
        OffsetCommit commit = new(Kafka, "", -1, [.. partitions.Select(static one => new StoredOffset(one, new Offset(1)))]);
        return probe.MustAsync(api => api.Offsets.CommitAsync(commit, default));
    }
}
