using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using static GoQueue.Broker.Tests.Controller.TestMembers;

namespace GoQueue.Broker.Tests.Controller;

/// <summary>What auditors hear of elections.</summary>
public sealed class LossyElectionTests
{
    [Fact]
    public void L5_an_election_that_may_lose_records_is_told_once_by_the_controller_that_decided_it()
    {
        using TestMembers members = Of(3);
        TopicImage topic = members.Create(Nodes(2, 3), minInSync: 1, allowsUnclean: true);
        members.Kill(3, isNoticed: true);
        members.Until(() => members.Topic(topic).Partitions[0].InSync.Equals(Nodes(2)), 1000, "n2 goes on alone");
        members.Kill(2, isNoticed: true);
        members.Start(3);
        members.Context.For(TimeSpan.FromSeconds(1));
        Assert.Empty(members.UncleanElections); // n2 may come back with everything

        members.Start(2, onOtherDisk: true);
        members.Until(() => members.Topic(topic).Partitions[0].Leader == Node(3), 1000, "n3 leads without what n2 had");

        PartitionChange told = Assert.Single(members.UncleanElections);
        Assert.Equal(
            (new TopicPartition(topic.Id, new PartitionIndex(0)), Node(3), ElectionKind.Unclean),
            (told.Partition, told.Leader, told.Election)
        );
    }
}
