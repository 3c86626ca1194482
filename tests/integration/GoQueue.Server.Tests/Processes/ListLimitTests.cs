using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Grpc;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Processes;

/// <summary>Sends requests with millions of tiny list entries to a server whose heap is too small to deserialize them.</summary>
[Trait("Speed", "Slow")]
public sealed class ListLimitTests
{
    private const int Entries = 3_000_000;

    [Fact]
    public async Task Long_lists_are_rejected_within_a_256_MiB_heap()
    {
        using TempFolder folder = new();
        using ServerProcessHandle server = ServerProcessHandle.StartOn(
            [("DOTNET_GCHeapHardLimit", "0x10000000")],
            Path.Combine(folder.Path, "data"),
            "--kafka-port",
            "0"
        );
        string? readyLine = await server.Process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.True(readyLine is not null, server.Errors);
        JsonElement addresses = JsonSerializer.Deserialize<JsonElement>(readyLine);
        using HttpClient http = new() { BaseAddress = new Uri($"http://{addresses.GetProperty("http")}") };
        using GrpcWireClient grpc = new(new Uri($"http://{addresses.GetProperty("grpc")}"));

        await CheckRestAsync(http);
        await CheckGrpcAsync(grpc);
        using KafkaWire kafka = await KafkaWire.ConnectAsync(IPEndPoint.Parse(addresses.GetProperty("kafka").GetString()!));
        byte[]? single = await AskMetadataAsync(kafka, 1);
        Assert.NotNull(single);
        Assert.Equal(single.Length, (await AskMetadataAsync(kafka, 100_000))?.Length);
        await CheckResponsesAsync(kafka, http, grpc);
        Assert.Null(await AskMetadataAsync(kafka, Entries));

        using HttpResponseMessage ready = await http.GetAsync(new Uri("/ready", UriKind.Relative));
        Assert.Equal(HttpStatusCode.OK, ready.StatusCode);
        server.Signal("TERM");
        Assert.Equal(0, (await server.EndAsync()).ExitCode);
        Assert.Contains("Metadata request exceeds the limit of 100000 entries", server.Errors, StringComparison.Ordinal);
    }

    private static async Task CheckRestAsync(HttpClient http)
    {
        string list = JsonList("\"r\"", Entries);
        string keys = $"{{{string.Join(',', Enumerable.Range(0, 600_000).Select(static i => $"\"{i}\":[]"))}}}";
        await PostAsync("/v1/topics", "name", "\"t\"", "partitions");
        await PostAsync("/v1/groups/g/ack", "receipts", list, "receipts exceeds the limit of 10000 ");
        await PostAsync("/v1/groups/g/poll", "topics", list, "topics exceeds the limit of 10000 ");
        await PostAsync("/v1/groups", "settings", $"{{\"topics\":{list}}}", "topics exceeds the limit of 10000 ");
        await PostAsync("/v1/admin/reassignments", "moves", JsonList($"{{\"to\":{JsonList("\"n\"", 1000)}}}", 1000), "in total");
        await PostAsync("/schemas/subjects/s/versions", "references", list, "references exceeds");
        await PostAsync("/v1/topics/t/publish", "headers", keys, "more than 256 headers");
        await PostAsync("/v1/topics/t/publish", "value", keys, "500000 keys");

        async Task PostAsync(string path, string field, string json, string expected)
        {
            using StringContent body = new($"{{\"{field}\":{json}}}", Encoding.UTF8, "application/json");
            using HttpResponseMessage response = await http.PostAsync(new Uri(path, UriKind.Relative), body);
            Assert.Contains(expected, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    private static async Task CheckGrpcAsync(GrpcWireClient grpc)
    {
        byte[] receipts = new GroupsAckRequest { Receipts = { Enumerable.Repeat("r", Entries) } }.ToByteArray();
        PublishRequest headers = new() { Messages = { new Message { Headers = { Enumerable.Repeat(new Header(), Entries) } } } };
        RedrivesPlanRequest packed = new() { Ends = { new long[Entries] } };
        using MemoryStream compressed = new();
        await using (GZipStream gzip = new(compressed, CompressionLevel.Fastest))
        {
            await gzip.WriteAsync(receipts);
        }

        await CallAsync("/goqueue.v1.Groups/Ack", GrpcWireClient.Frame(receipts), "receipts exceeds the limit of 10000 ");
        await CallAsync("/goqueue.v1.Groups/Ack", GrpcWireClient.Frame(compressed.ToArray(), flag: 1), "receipts exceeds");
        await CallAsync("/goqueue.v1.GoQueue/Publish", GrpcWireClient.Frame(headers), "headers exceeds");
        await CallAsync("/goqueue.v1.Redrives/Plan", GrpcWireClient.Frame(packed), "ends exceeds");
        await CallAsync("/grpc.health.v1.Health/Check", GrpcWireClient.Frame(receipts), "in total"); // unknown fields

        async Task CallAsync(string path, byte[] frame, string expected)
        {
            GrpcAnswer response = await grpc.CallRawAsync(path, frame, ("grpc-encoding", "gzip"));
            Assert.Contains(expected, response.Message, StringComparison.Ordinal);
            Assert.Equal("INVALID_ARGUMENT", response.ErrorName);
        }
    }

    /// <summary>Each request is within the limits, and repeats an entry whose result has several kilobytes.</summary>
    private static async Task CheckResponsesAsync(KafkaWire kafka, HttpClient http, GrpcWireClient grpc)
    {
        const int Repeats = 99_000;
        using StringContent wide = new("""{"name":"wide","partitions":50}""", Encoding.UTF8, "application/json");
        using HttpResponseMessage created = await http.PostAsync(new Uri("/v1/topics", UriKind.Relative), wide);
        OffsetCommitRequest commit = new() { Group = "k", Topics = [new() { Name = "t", Partitions = [new() { Note = new('m', 4096) }] }] };
        Assert.Null((await KafkaCall.Of<OffsetCommitRequest, OffsetCommitResponse>(commit).SendAsync(kafka)).Error);
        KafkaCall[] calls =
        [
            KafkaCall.Of<OffsetFetchRequest, OffsetFetchResponse>(
                new() { Groups = [new() { Name = "k", Topics = [new() { Name = "t", Partitions = new int[Repeats] }] }] }
            ),
            KafkaCall.Of<OffsetFetchRequest, OffsetFetchResponse>(
                new() { Groups = [.. Enumerable.Repeat(new OffsetFetchRequest.GroupTopics { Name = "k" }, Repeats)] }
            ),
            KafkaCall.Of<DescribeConfigsRequest, DescribeConfigsResponse>(
                new() { Resources = [.. Enumerable.Repeat(new DescribeConfigsRequest.Resource { Kind = 2, Name = "t" }, Repeats)] }
            ),
            KafkaCall.Of<DescribeGroupsRequest, DescribeGroupsResponse>(new() { Groups = [.. Enumerable.Repeat("k", Repeats)] }),
            KafkaCall.Of<MetadataRequest, MetadataResponse>(
                new()
                {
                    Topics =
                    [
                        .. Enumerable
                            .Range(0, Repeats)
                            .Select(static _ => new MetadataRequest.Topic { Name = "wide", Id = Guid.NewGuid() }),
                    ],
                }
            ),
        ];
        foreach (KafkaCall call in calls)
        {
            Reply reply = await call.SendAsync(kafka);
            Assert.True(reply is { Error: null, Text.Length: < 10_000 }, $"{call.Api.Name}: {reply.Error}, {reply.Text.Length} bytes");
        }

        GetMetadataRequest metadata = new() { Topics = { Enumerable.Repeat("wide", 10_000) } };
        GrpcAnswer answer = await grpc.CallAsync("/goqueue.v1.GoQueue/GetMetadata", metadata);
        Assert.Single(GetMetadataResponse.Parser.ParseFrom(answer.Messages[0]).Topics);
    }

    private static Task<byte[]?> AskMetadataAsync(KafkaWire kafka, int topics) => kafka.AskAsync(key: 3, version: 1, body =>
        {
            KafkaWire.Int32(body, topics);
            for (int i = 0; i < topics; i++)
            {
                KafkaWire.Text(body, "t");
            }
        });

    private static string JsonList(string entry, int count) => $"[{string.Join(',', Enumerable.Repeat(entry, count))}]";
}
