using System.Text.Json;
using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Tests.Grpc;
using Grpc.Core;
using ErrorCode = GoQueue.Core.ErrorCode;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Access;

/// <summary>
/// Batches name the producer of their transaction and not its transactional id. Whoever guesses that number still writes nothing.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class TransactionAccessTests
{
    [Fact]
    public async Task Only_who_may_use_the_transactional_id_writes_in_its_transaction()
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        string owner = await node.CreateKeyAsync("billing", "producer");
        string other = await node.CreateKeyAsync("guest");
        await node.AddRuleAsync("""{"user":"guest","actions":["publish"],"resource":"topic","name":"orders"}""");
        JsonElement begun = (await node.SendAsync(owner, "POST", "/v1/transactions/begin", """{"transactionalId":"billing-1"}""")).Json;
        (long producer, int epoch) = (begun.GetProperty("producerId").GetInt64(), begun.GetProperty("epoch").GetInt32());
        using GrpcWireClient client = new(new Uri($"http://{node.Node.Host.Addresses.Grpc}"));

        V1.PublishRequest publish = new()
        {
            Topic = "orders",
            Transaction = new V1.Transaction
            {
                TransactionalId = "billing-1",
                ProducerId = producer,
                Epoch = epoch,
            },
            Messages = { new V1.Message { Value = ByteString.CopyFromUtf8("a") } },
        };
        GrpcAnswer refused = await client.CallAsync(GrpcWireClient.Service + "Publish", publish, Key(other));
        Assert.Equal(
            (StatusCode.PermissionDenied, $"user guest may not write in the transaction of producer {producer}"),
            (refused.Status, refused.Message)
        );
        Assert.Equal(StatusCode.OK, (await client.CallAsync(GrpcWireClient.Service + "Publish", publish, Key(owner))).Status);

        V1.PublishStreamRequest batch = new() { Topic = "orders", Batch = Batch(producer, epoch) };
        Assert.Equal((V1.ErrorCode)ErrorCode.PermissionDenied, await StreamedAsync(client, batch, other));
        Assert.Equal(V1.ErrorCode.Unspecified, await StreamedAsync(client, batch, owner));
        Assert.Equal(
            V1.ErrorCode.Unspecified,
            await StreamedAsync(client, new V1.PublishStreamRequest { Topic = "orders", Batch = Batch(-1, -1) }, other)
        );
    }

    private static async Task<V1.ErrorCode> StreamedAsync(GrpcWireClient client, V1.PublishStreamRequest batch, string key)
    {
        GrpcAnswer answer = await client.CallAsync(GrpcWireClient.Service + "PublishStream", batch, Key(key));
        return V1.PublishStreamResponse.Parser.ParseFrom(Assert.Single(answer.Messages)).Error;
    }

    private static (string, string) Key(string key) => ("authorization", $"Bearer {key}");

    private static ByteString Batch(long producer, int epoch)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: producer >= 0);
        Assert.True(builder.TryAppend(new UnixMillis(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()), [], true, "b"u8, false, [], 1 << 20));
        using SharedBuffer bytes = producer >= 0 ? builder.Build(new ProducerId(producer), (short)epoch, -1) : builder.Build();
        return ByteString.CopyFrom(bytes.Span);
    }
}
