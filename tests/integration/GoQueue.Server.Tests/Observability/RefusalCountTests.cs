using System.Net;
using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Grpc;

namespace GoQueue.Server.Tests.Observability;

public sealed class RefusalCountTests
{
    [Fact]
    public async Task Refused_publishes_are_counted_from_zero_also_those_that_no_partition_sees()
    {
        await using TestNode node = await TestNode.StartAsync(["grpc.max-message-bytes=64KiB"]);
        using HttpClient metrics = new();
        Assert.Equal(("0", "0"), (await CountAsync("MESSAGE_TOO_LARGE"), await CountAsync("NOT_ENOUGH_REPLICAS")));

        await node.SendAsync("POST", "/v1/topics", """{"name":"small","partitions":1,"settings":{"maxMessageBytes":1024}}""");
        string value = new('x', 2000);
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            (await node.SendAsync("POST", "/v1/topics/small/publish", $$"""{"value":"{{value}}"}""")).Status
        );
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge,
            (await node.SendAsync("POST", "/v1/topics/small/batch", $$"""{"messages":[{"value":"{{value}}"}]}""")).Status
        );
        Assert.Equal("2", await CountAsync("MESSAGE_TOO_LARGE"));

        using GrpcWireClient client = new(new Uri($"http://{node.Host.Addresses.Grpc}"));
        Message large = new() { Value = ByteString.CopyFromUtf8(value) };
        Assert.Equal(
            "MESSAGE_TOO_LARGE",
            (await client.CallAsync("/goqueue.v1.GoQueue/Publish", new PublishRequest { Topic = "small", Messages = { large } })).ErrorName
        );
        Assert.Equal("3", await CountAsync("MESSAGE_TOO_LARGE"));
        large.Value = ByteString.CopyFrom(new byte[64 << 10]); // more than any call may have
        Assert.Equal(
            "MESSAGE_TOO_LARGE",
            (await client.CallAsync("/goqueue.v1.GoQueue/Publish", new PublishRequest { Topic = "small", Messages = { large } })).ErrorName
        );
        Assert.Equal("4", await CountAsync("MESSAGE_TOO_LARGE"));

        async Task<string?> CountAsync(string code)
        {
            string name = $$"""goqueue_producer_refusals_total{code="{{code}}"} """;
            return (await metrics.GetStringAsync(new Uri($"http://{node.Host.Addresses.Metrics}/metrics")))
                .Split('\n')
                .SingleOrDefault(line => line.StartsWith(name, StringComparison.Ordinal))
                ?[name.Length..];
        }
    }
}
