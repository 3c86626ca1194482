using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Replication;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tests.PartitionLoops;

public sealed class SoleReplicaTests
{
    [Theory]
    [InlineData(true, 1, true)]
    [InlineData(false, 1, false)]
    [InlineData(true, 3, false)]
    public async Task Only_the_registered_disk_of_a_single_node_leads_before_a_registration(bool isRegisteredDisk, int members, bool leads)
    {
        await using TestBroker original = TestBroker.Open();
        NodeId self = new("n1");
        Guid registered = Guid.NewGuid();
        Endpoint here = new("localhost", 7000);
        await original.Metadata.ProposeAsync(new RegisterBrokerCommand(self, registered, new(here, here, here), null, default), default);
        await original.Metadata.ProposeAsync(
            new AlterBrokerCommand(self, original.Metadata.Image.Brokers[0].Epoch, BrokerChange.Unfence),
            default
        );
        await original.CreateAsync("single");
        original.Quorum.View = status => status with { Members = [.. Enumerable.Repeat(status.Members[0], members)] };

        BrokerNode node = await BrokerNode.OpenAsync(
            new BrokerOptions { Node = self },
            original.BrokerSide() with
            {
                Incarnation = isRegisteredDisk ? registered : Guid.NewGuid(),
                Quorum = original.Quorum,
            },
            new VirtualDisk().Root,
            original.Metadata
        );
        ReplicaRole role = Assert.Single(node.Replicas).Status.Role;
        await node.CloseAsync();

        Assert.Equal(leads, role == ReplicaRole.Leader);
    }
}
