using System.IO.Compression;
using System.Net.Sockets;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Grpc;
using GoQueue.Server.Tests.Kafka;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Access;

[Trait("Speed", "Slow")]
public sealed class RequestMemoryTests
{
    /// <summary>The first part of a 1 MiB request. The first byte belongs to the gRPC frame only.</summary>
    private static readonly byte[] Partial = [0, 0, 0x10, 0, 0, .. new byte[200_000]];

    [Fact]
    public async Task A_partial_grpc_message_beyond_the_limit_ends_its_call()
    {
        await using GrpcHost host = await GrpcPublishTests.StartAsync(partitions: 1);
        RequestMemory memory = host.Services.GetRequiredService<RequestMemory>();
        memory.Limit = 1;
        GrpcDuplex[] calls = [await OpenAsync(), await OpenAsync()];

        Task<GrpcAnswer>[] responses = [.. calls.Select(static call => call.EndAsync())];
        Task<GrpcAnswer> rejected = await Task.WhenAny(responses);

        Assert.Equal("OVERLOADED", (await rejected).ErrorName);
        foreach (GrpcDuplex call in calls)
        {
            await call.DisposeAsync();
        }

        await Record.ExceptionAsync(() => Task.WhenAll(responses)); // the disposal aborts the other call
        await Testing.Eventually.TrueAsync(() => memory.HeldBytes == 0, "the memory is released");

        async Task<GrpcDuplex> OpenAsync()
        {
            GrpcDuplex call = await host.Client.OpenAsync(GrpcWireClient.Service + "PublishStream");
            await call.Response;
            try
            {
                await call.WriteAsync(Partial);
            }
            catch (OperationCanceledException)
            {
                // HttpClient cancels the write if the broker ends the call before the last bytes.
            }

            return call;
        }
    }

    [Fact]
    public async Task A_compressed_message_counts_with_its_decompressed_size()
    {
        await using GrpcHost host = await GrpcPublishTests.StartAsync(partitions: 1);
        RequestMemory memory = host.Services.GetRequiredService<RequestMemory>();
        memory.Limit = 2 << 20;
        await using GrpcDuplex other = await host.Client.OpenAsync(GrpcWireClient.Service + "PublishStream");
        await other.WriteAsync(Partial);
        await Testing.Eventually.TrueAsync(() => memory.HeldBytes > 0, "the partial message is counted");
        using MemoryStream compressed = new();
        await using (GZipStream gzip = new(compressed, CompressionLevel.Fastest))
        {
            await gzip.WriteAsync(new byte[1 << 20]);
        }

        byte[] frame = GrpcWireClient.Frame(compressed.ToArray(), flag: 1);
        GrpcAnswer answer = await host.Client.CallRawAsync(GrpcWireClient.Service + "Publish", frame, ("grpc-encoding", "gzip"));

        Assert.Equal("OVERLOADED", answer.ErrorName);
    }

    [Fact]
    public async Task A_subscription_with_a_large_request_counts_as_many_calls()
    {
        await using GrpcHost host = await GrpcPublishTests.StartAsync(partitions: 1);
        host.Services.GetRequiredService<OpenCalls>().Limit = 50;

        await using GrpcDuplex large = await GrpcReadTests.OpenAsync(host, new() { Topic = new string('t', 1 << 20) });
        Assert.Equal("OVERLOADED", (await large.EndAsync()).ErrorName);

        await GrpcReadTests.AppendAsync(host, GrpcReadTests.Batch("a"));
        await using GrpcDuplex small = await GrpcReadTests.OpenAsync(host, new() { Topic = "t", MaxMessages = 1 });
        Assert.Equal(global::Grpc.Core.StatusCode.OK, (await small.EndAsync()).Status);
    }

    [Fact]
    public async Task A_waiting_kafka_request_counts_with_its_entries()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders");
        RequestMemory memory = node.Host.Services.GetRequiredService<RequestMemory>();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        FetchRequest.Partition[] repeated = [.. Enumerable.Repeat(new FetchRequest.Partition { MaxBytes = 1000 }, 1000)];
        FetchRequest request = new()
        {
            WaitMillis = 60_000,
            MaxBytes = 1000,
            Topics = [new() { Name = "orders", Partitions = repeated }],
        };

        Task<FetchResponse> fetching = client.AskAsync<FetchRequest, FetchResponse>(ApiKey.Fetch, 12, request);

        await Testing.Eventually.TrueAsync(() => memory.HeldBytes > 100_000, "the request is counted");
        await node.PublishAsync("orders", """{"value":"a"}""");
        await fetching;
        await Testing.Eventually.TrueAsync(() => memory.HeldBytes == 0, "the memory is released");
    }

    [Fact]
    public async Task A_poll_that_names_many_topics_counts_as_many_long_polls()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        LongPolls polls = node.Host.Services.GetRequiredService<LongPolls>();
        string topics = string.Join(',', Enumerable.Repeat("\"orders\"", 1000));

        Task<RestAnswer> polling = node.SendAsync("POST", "/v1/groups/g/poll", $$"""{"topics":[{{topics}}],"waitMs":30000}""");

        await Testing.Eventually.TrueAsync(() => polls.Waiting == 11, "the poll is counted");
        await node.PublishAsync("orders", """{"value":"a"}""");
        Assert.Equal(1, (await polling).Json.GetProperty("messages").GetArrayLength());
    }

    [Fact]
    public async Task A_partial_kafka_request_beyond_the_limit_closes_its_connection()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        RequestMemory memory = node.Host.Services.GetRequiredService<RequestMemory>();
        memory.Limit = 1;
        using TcpClient first = await SendPartAsync();
        await Testing.Eventually.TrueAsync(() => memory.HeldBytes == 1 << 20, "the request is counted");

        using TcpClient second = await SendPartAsync();

        Assert.Equal(0, await second.GetStream().ReadAsync(new byte[1]));
        Assert.Equal(1 << 20, memory.HeldBytes);
        first.Close();
        await Testing.Eventually.TrueAsync(() => memory.HeldBytes == 0, "the memory is released");

        async Task<TcpClient> SendPartAsync()
        {
            TcpClient client = new();
            await client.ConnectAsync(node.Host.Addresses.Kafka!);
            await client.GetStream().WriteAsync(Partial.AsMemory(1, 100));
            return client;
        }
    }
}
