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
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_the_registered_disk_leads_before_its_process_has_registered(bool isRegisteredDisk)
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

        BrokerNode node = await BrokerNode.OpenAsync(
            new BrokerOptions { Node = self },
            original.BrokerSide() with
            {
                Incarnation = isRegisteredDisk ? registered : Guid.NewGuid(),
            },
            new VirtualDisk().Root,
            original.Metadata
        );
        ReplicaRole role = Assert.Single(node.Replicas).Status.Role;
        await node.CloseAsync();

        Assert.Equal(isRegisteredDisk, role == ReplicaRole.Leader);
    }
}
