using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Sqs;

namespace GoQueue.Server.Tests.Kafka;

public sealed class UnrestoredClusterTests
{
    [Theory]
    [InlineData(ClusterMode.Restoring)]
    [InlineData(ClusterMode.Standby)]
    [InlineData(ClusterMode.Passive)]
    public async Task No_protocol_reports_that_a_resource_does_not_exist(ClusterMode mode)
    {
        RunningBroker broker = null!;
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "sqs-port=0"], opened => broker = opened);
        ImportCommand command = new([BackupEntries.Encode(BackupEntries.Of(ClusterRole.Initial.Next(mode)), broker.Metadata.Image.Level)]);
        Assert.True((await broker.Metadata.ProposeAsync(command, default)).IsOk);
        using KafkaWire kafka = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        MetadataResponse metadata = await kafka.AskAsync<MetadataRequest, MetadataResponse>(
            ApiKey.Metadata,
            12,
            new() { Topics = [new() { Name = "orders" }] }
        );
        OffsetFetchResponse offsets = await kafka.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(
            ApiKey.OffsetFetch,
            7,
            new() { Group = "billing" }
        );
        Assert.Equal((KafkaError.LeaderNotAvailable, KafkaError.NotCoordinator), (metadata.Topics[0].Error, offsets.Error));
        foreach (string operation in (string[])["GetQueueUrl", "ListQueues", "ReceiveMessage"])
        {
            Assert.Equal(
                503,
                (int)(await new SqsClient(node).TryAsync(operation, new { QueueName = "orders", QueueUrl = "orders" })).Status
            );
        }

        foreach (string path in (string[])["/v1/topics/orders", "/schemas/schemas/ids/1", "/schemas/subjects/orders/versions/1", "/active"])
        {
            using HttpResponseMessage response = await node.Http.GetAsync(path);
            Assert.InRange((int)response.StatusCode, 500, 503);
        }
    }
}
