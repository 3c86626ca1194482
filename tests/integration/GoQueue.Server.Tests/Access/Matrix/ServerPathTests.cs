using GoQueue.Core;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>Publishes through every interface to a partition whose disk has failed.</summary>
public sealed class ServerPathTests
{
    [Fact]
    public async Task No_interface_shows_the_paths_in_a_storage_error()
    {
        const string Detail = @"partition a/0 stopped in /srv/my data/0: cannot write 'C:\data\0.log' (file:///srv/store).";
        await using SecureNode node = await SecureNode.StartAsync(
            static broker =>
                TestNode.WithoutForwarding(
                    broker with
                    {
                        Partitions = new RefusingPartitions(broker.Partitions, 0, ErrorCode.StorageFailure, Detail),
                    }
                ),
            "kafka-port=0",
            "sqs-port=0"
        );
        string key = await node.CreateKeyAsync("writer", "producer", "operator");
        await Sqs.SqsClient.Of(node, key).CreateAsync("failing");
        Call[] calls = [.. KafkaCalls.All, .. RestCalls.All, .. GrpcCalls.All, .. SqsCalls.All];

        foreach (string name in (string[])["Produce", "}/publish", "}/batch", "GoQueue/Publish", "PublishStream", "SendMessage"])
        {
            Call call = calls.First(one => one.Name.EndsWith(name, StringComparison.Ordinal));
            Reply reply = await call.Build(static _ => "failing").SendAsync(node, key);

            Assert.Contains("partition a/0 stopped in [path]: cannot write '[path]' ([path]).", reply.Text, StringComparison.Ordinal);
        }
    }
}
