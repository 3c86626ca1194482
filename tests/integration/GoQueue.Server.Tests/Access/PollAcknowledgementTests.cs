using System.Net;
using Google.Protobuf;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Grpc;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Access;

/// <summary>An acknowledgement in a poll has the permissions and the results of a separate one.</summary>
public sealed class PollAcknowledgementTests
{
    private const string Poll = "/v1/groups/workers/poll";
    private const string GrpcPoll = "/goqueue.v1.Groups/Poll";
    private const string Acked = "goqueue-acked";

    [Fact]
    public async Task A_REST_poll_acknowledges_first_and_leases_nothing_after_a_failure()
    {
        await using SecureNode node = await StartAsync();
        string first = await LeaseAsync(node);

        RestAnswer next = await node.SendAsync(node.AdminKey, "POST", Poll, Body("orders", first));
        Assert.Equal("1", next.Headers[Acked]);
        Assert.Equal($$"""[{"receipt":"{{first}}"}]""", next.Json.GetProperty("ackResults").GetRawText());
        Assert.Equal(1, next.Json.GetProperty("messages")[0].GetProperty("offset").GetInt64());

        RestAnswer again = await node.SendAsync(node.AdminKey, "POST", Poll, Body("orders", first));
        Assert.DoesNotContain(Acked, again.Headers);
        Assert.Equal("UNKNOWN_RECEIPT", again.Json.GetProperty("ackResults")[0].GetProperty("error").GetProperty("code").GetString());
        Assert.Equal(0, again.Json.GetProperty("messages").GetArrayLength());

        RestAnswer failed = await node.SendAsync(node.AdminKey, "POST", Poll, Body("missing", ReceiptOf(next)));
        Assert.Equal(("UNKNOWN_TOPIC", "1"), (failed.Code, failed.Headers[Acked]));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_receipt_of_a_forbidden_topic_fails_the_poll_and_stays_leased()
    {
        await using SecureNode node = await StartAsync();
        string receipt = await LeaseAsync(node);
        string key = await node.CreateKeyAsync("ada");
        await node.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"topic","name":"empty"}""");
        await node.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"group","name":"workers"}""");
        using GrpcWireClient grpc = new(new Uri($"http://{node.Node.Host.Addresses.Grpc}"));

        (await node.SendAsync(key, "POST", Poll, Body("empty", receipt))).IsRefused(HttpStatusCode.Forbidden, "PERMISSION_DENIED");
        GrpcAnswer denied = await grpc.CallAsync(GrpcPoll, Request("empty", receipt), ("authorization", $"Bearer {key}"));
        Assert.Equal(("PERMISSION_DENIED", false), (denied.ErrorName, denied.Headers.Contains(Acked)));

        GrpcAnswer allowed = await grpc.CallAsync(GrpcPoll, Request("empty", receipt), ("authorization", $"Bearer {node.AdminKey}"));
        V1.GroupsPollResponse response = V1.GroupsPollResponse.Parser.ParseFrom(Assert.Single(allowed.Messages));
        Assert.Equal((true, V1.ErrorCode.Unspecified), (response.AcceptsAcks, Assert.Single(response.AckResults).Error));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Speed", "Slow")]
    public async Task A_poll_with_many_acknowledgements_does_not_wait(bool isRest)
    {
        await using SecureNode node = await StartAsync();
        string messages = string.Join(',', Enumerable.Repeat("""{"value":"x"}""", 65));
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/empty/batch", $$"""{"messages":[{{messages}}]}""");
        RestAnswer leased = await node.SendAsync(node.AdminKey, "POST", Poll, """{"topic":"empty","max":65}""");
        string[] receipts =
        [
            .. leased.Json.GetProperty("messages").EnumerateArray().Select(static one => one.GetProperty("receipt").GetString()!),
        ];
        Assert.Equal(65, receipts.Length);
        using GrpcWireClient grpc = new(new Uri($"http://{node.Node.Host.Addresses.Grpc}"));
        V1.GroupsPollRequest request = new()
        {
            Group = "workers",
            Topics = { "empty" },
            WaitMs = 30_000,
            AckReceipts = { receipts },
        };
        string body = System.Text.Json.JsonSerializer.Serialize(
            new
            {
                topic = "empty",
                waitMs = 30_000,
                ackReceipts = receipts,
            }
        );

        Task<int> results = isRest ? OverRestAsync() : OverGrpcAsync();

        Assert.Equal(65, await results.WaitAsync(TimeSpan.FromSeconds(25)));

        async Task<int> OverRestAsync() =>
            (await node.SendAsync(node.AdminKey, "POST", Poll, body)).Json.GetProperty("ackResults").GetArrayLength();

        async Task<int> OverGrpcAsync()
        {
            GrpcAnswer response = await grpc.CallAsync(GrpcPoll, request, ("authorization", $"Bearer {node.AdminKey}"));
            return V1.GroupsPollResponse.Parser.ParseFrom(Assert.Single(response.Messages)).AckResults.Count;
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_waiting_gRPC_poll_confirms_its_acknowledgements_in_the_headers()
    {
        await using SecureNode node = await StartAsync();
        V1.GroupsPollRequest request = Request("empty", await LeaseAsync(node));
        request.WaitMs = 30_000;
        using HttpClient http = new();
        using HttpRequestMessage message = new(HttpMethod.Post, $"http://{node.Node.Host.Addresses.Grpc}{GrpcPoll}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Authorization = new("Bearer", node.AdminKey) },
            Content = new ByteArrayContent(GrpcWireClient.Frame(request.ToByteArray()))
            {
                Headers = { ContentType = new("application/grpc") },
            },
        };

        using HttpResponseMessage response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(["1"], response.Headers.GetValues(Acked));
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/empty/publish", """{"value":"late"}""");

        byte[] frame = await response.Content.ReadAsByteArrayAsync();
        Assert.Equal("late", Assert.Single(V1.GroupsPollResponse.Parser.ParseFrom(frame.AsSpan(5)).Messages).Message.Value.ToStringUtf8());
    }

    private static string Body(string topic, string receipt) => $$"""{"topic":"{{topic}}","max":1,"ackReceipts":["{{receipt}}"]}""";

    private static V1.GroupsPollRequest Request(string topic, string receipt) =>
        new()
        {
            Group = "workers",
            Topics = { topic },
            AckReceipts = { receipt },
        };

    private static string ReceiptOf(RestAnswer polled) => polled.Json.GetProperty("messages")[0].GetProperty("receipt").GetString()!;

    private static async Task<string> LeaseAsync(SecureNode node) =>
        ReceiptOf(await node.SendAsync(node.AdminKey, "POST", Poll, """{"topic":"orders","max":1,"waitMs":30000,"visibilityMs":600000}"""));

    private static async Task<SecureNode> StartAsync()
    {
        SecureNode node = await SecureNode.StartAsync();
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"empty","partitions":1}""");
        await node.SendAsync(
            node.AdminKey,
            "POST",
            "/v1/topics/orders/batch",
            """{"messages":[{"value":"a"},{"value":"b"},{"value":"c"}]}"""
        );
        return node;
    }
}
