using System.Net;
using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Records;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Grpc;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Access;

/// <summary>A producer id belongs to the user that requested it.</summary>
[Trait("Speed", "Slow")]
public sealed class ProducerAccessTests
{
    [Fact]
    public async Task No_protocol_accepts_the_producer_id_of_another_user_or_an_id_that_was_never_issued()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        string ann = await node.CreateKeyAsync("ann", "producer");
        string bob = await node.CreateKeyAsync("bob", "producer");
        long own = (await node.SendAsync(ann, "POST", "/v1/producers", "{}")).Json.GetProperty("producer").GetInt64();
        using GrpcWireClient grpc = new(new Uri($"http://{node.Node.Host.Addresses.Grpc}"));

        foreach (long id in (long[])[own, own + 1, 1000, 9_000_000_000])
        {
            Assert.Equal("UNKNOWN_PRODUCER", await RestAsync(bob, "publish", id, 900, """{"value":"b"}"""));
            Assert.Equal("UNKNOWN_PRODUCER", await RestAsync(bob, "batch", id, 900, """{"messages":[{"value":"b"}]}"""));
            Assert.Equal((V1.ErrorCode)ErrorCode.UnknownProducer, await StreamAsync(bob, id, 900));
            Assert.Equal("UnknownProducerId", await ProduceAsync(bob, id, 900));
        }

        Assert.InRange(own, 0, 1L << 53);
        Assert.Null(await RestAsync(await node.CreateKeyAsync("ann", "producer"), "publish", own, 0, """{"value":"a"}"""));
        Assert.Equal(V1.ErrorCode.Unspecified, await StreamAsync(ann, own, 1));
        Assert.Null(await ProduceAsync(ann, own, 2));
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(ann, "POST", $"/v1/producers/{own}/heartbeat", """{"epoch":0}""")).Status);

        // An id of an older release has no owner, and lies in an allocated block.
        Assert.Null(await RestAsync(bob, "publish", 7, 0, """{"value":"b"}"""));

        async Task<string?> RestAsync(string key, string call, long id, int number, string body) =>
            (await new RestRequest("POST", $"/v1/topics/orders/{call}?producer={id}&number={number}", body).SendAsync(node, key)).Error;

        async Task<V1.ErrorCode> StreamAsync(string key, long id, short epoch)
        {
            V1.PublishStreamRequest request = new() { Topic = "orders", Batch = ByteString.CopyFrom(Batch(id, epoch)) };
            GrpcAnswer response = await grpc.CallAsync(
                GrpcWireClient.Service + "PublishStream",
                request,
                ("authorization", $"Bearer {key}")
            );
            return V1.PublishStreamResponse.Parser.ParseFrom(Assert.Single(response.Messages)).Error;
        }

        async Task<string?> ProduceAsync(string key, long id, short epoch)
        {
            ProduceRequest request = new()
            {
                Acks = -1,
                Topics = [new() { Name = "orders", Partitions = [new() { Records = new(Batch(id, epoch)) }] }],
            };
            return (await KafkaCall.Of<ProduceRequest, ProduceResponse>(request, version: 11).SendAsync(node, key)).Error;
        }
    }

    private static byte[] Batch(long producer, short epoch)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: false);
        Assert.True(builder.TryAppend(UnixMillis.From(TimeProvider.System), [], true, "a"u8, false, [], 1 << 20));
        using SharedBuffer bytes = builder.Build(new ProducerId(producer), epoch, 0);
        return bytes.Span.ToArray();
    }
}
