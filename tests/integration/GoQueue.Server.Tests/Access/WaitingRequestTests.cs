using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text;
using Google.Protobuf;
using GoQueue.Client;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Shares;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;
using Microsoft.Extensions.DependencyInjection;
using AccessFreshness = GoQueue.Server.Security.Authentication.AccessFreshness;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Access;

/// <summary>
/// A request that waits for messages is authorized again before it delivers them. Each test starts a request, waits until the request has
/// reached the broker, takes a right away and then publishes a message.
/// </summary>
public sealed class WaitingRequestTests
{
    private const string Secret = "top-secret";
    private const int WaitMillis = 25_000;

    private readonly TaskCompletionSource reachedBroker = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static TheoryData<string, string, string> Cases =>
        new()
        {
            { "REST fetch", "key", "Unauthorized" },
            { "REST fetch", "topic", "Forbidden" },
            { "REST poll", "key", "Unauthorized" },
            { "REST poll", "topic", "Forbidden" },
            { "REST poll", "group", "Forbidden" },
            { "gRPC fetch", "key", "16" },
            { "gRPC fetch", "topic", "7" },
            { "gRPC subscribe", "key", "16" },
            { "gRPC subscribe", "topic", "7" },
            { "gRPC poll", "key", "16" },
            { "gRPC poll", "group", "7" },
            { "Kafka fetch", "key", "None, then closed" },
            { "Kafka fetch", "topic", nameof(KafkaError.TopicAuthorizationFailed) },
            { "Kafka share fetch", "key", "None, then closed" },
            { "Kafka share fetch", "topic", nameof(KafkaError.UnknownTopicId) },
            { "Kafka share fetch", "group", nameof(KafkaError.GroupAuthorizationFailed) },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    [Trait("Speed", "Slow")]
    public async Task A_waiting_request_delivers_nothing_after_its_key_or_ACL_is_removed(string request, string removed, string expected)
    {
        await using SecureNode node = await StartAsync();
        string key = await node.CreateKeyAsync("ada");
        long topicAcl = await node.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"topic","name":"orders"}""");
        long groupAcl = await node.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"group","name":"workers"}""");
        Task<string> outcome = SendAsync(node, key, request);
        await Task.WhenAny(reachedBroker.Task, outcome);

        string path = removed == "key" ? $"keys/{key[4..16]}" : $"acls/{(removed == "topic" ? topicAcl : groupAcl)}";
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/{path}")).Status);
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/orders/publish", $$"""{"value":"{{Secret}}"}""");

        Assert.Equal(expected, await outcome);
        Assert.True(reachedBroker.Task.IsCompleted);

        // A lease that the request took is released, so another consumer does not wait for the visibility timeout.
        RestAnswer polled = await node.SendAsync(node.AdminKey, "POST", "/v1/groups/workers/poll", """{"topic":"orders","waitMs":20000}""");
        Assert.Equal(1, polled.Json.GetProperty("messages").GetArrayLength());
    }

    [Theory]
    [InlineData("REST fetch", "ServiceUnavailable")]
    [InlineData("REST poll", "ServiceUnavailable")]
    [InlineData("gRPC fetch", "14")]
    [InlineData("gRPC subscribe", "14")]
    [InlineData("gRPC poll", "14")]
    [InlineData("Kafka fetch", "None, then closed")]
    [InlineData("Kafka share fetch", "None, then closed")]
    [Trait("Speed", "Slow")]
    public async Task A_waiting_request_delivers_nothing_once_the_ACLs_may_be_outdated(string request, string expected)
    {
        await using SecureNode node = await StartAsync();
        Task<string> outcome = SendAsync(node, await node.CreateKeyAsync("ada", "consumer"), request);
        await Task.WhenAny(reachedBroker.Task, outcome);

        Assert.NotNull(node.Node.Host.Services.GetRequiredService<AccessFreshness>().Watch(FreshnessTests.Quorum(static () => false)));
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics/orders/publish", $$"""{"value":"{{Secret}}"}""");

        Assert.Equal(expected, await outcome);
        Assert.True(reachedBroker.Task.IsCompleted);
    }

    [Fact]
    public async Task A_request_whose_body_arrives_after_the_revocation_is_rejected()
    {
        const string Body = """{"value":"x"}""";
        await using SecureNode node = await StartAsync();
        string key = await node.CreateKeyAsync("ada", "producer");
        using TcpClient connection = new();
        await connection.ConnectAsync(node.Node.Host.Addresses.Http);
        using StreamReader response = new(connection.GetStream());
        await connection
            .GetStream()
            .WriteAsync(
                Encoding.ASCII.GetBytes(
                    $"POST /v1/topics/orders/publish HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {key}\r\n"
                        + $"Content-Type: application/json\r\nContent-Length: {Body.Length}\r\nExpect: 100-continue\r\n\r\n"
                )
            );
        Assert.Equal(("HTTP/1.1 100 Continue", string.Empty), (await response.ReadLineAsync(), await response.ReadLineAsync()));

        await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{key[4..16]}");
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(Body));

        Assert.Equal("HTTP/1.1 401 Unauthorized", await response.ReadLineAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_client_continues_its_streams_with_a_replaced_credential()
    {
        await using SecureNode node = await StartAsync();
        string old = await node.CreateKeyAsync("ada", "producer", "consumer");
        string current = old;
        await using GoQueueClient client = GoQueueClient.Connect(
            new GoQueueClientOptions
            {
                Address = node.Node.Host.Addresses.Grpc.ToString(),
                Credential = GoQueueCredential.From(() => Volatile.Read(ref current)),
            }
        );
        await using GoQueueProducer producer = client.CreateProducer();
        await using GoQueueConsumer consumer = client.CreateConsumer(new ConsumerOptions { Topic = "orders" });
        await using IAsyncEnumerator<ConsumedMessage> messages = consumer.ReadAsync().GetAsyncEnumerator();
        await producer.SendAsync("orders", ProducerMessage.OfText(null, "before"));
        Assert.True(await messages.MoveNextAsync());

        Volatile.Write(ref current, await node.CreateKeyAsync("ada", "producer", "consumer"));
        await node.SendAsync(node.AdminKey, "DELETE", $"/v1/admin/keys/{old[4..16]}");
        await producer.SendAsync("orders", ProducerMessage.OfText(null, "after"));

        Assert.True(await messages.MoveNextAsync());
        Assert.Equal("after", messages.Current.ValueText);
    }

    private async Task<SecureNode> StartAsync()
    {
        SecureNode node = await SecureNode.StartAsync(
            broker =>
                TestNode.WithoutForwarding(broker with { Partitions = Observed(broker.Partitions), Groups = Observed(broker.Groups) }),
            "kafka-port=0"
        );
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        return node;
    }

    private T Observed<T>(T real)
        where T : class
    {
        T proxy = DispatchProxy.Create<T, ReadObserver>();
        ReadObserver observer = (ReadObserver)(object)proxy;
        (observer.Real, observer.Reached) = (real, reachedBroker);
        return proxy;
    }

    /// <returns>The status of the response, or "delivered" if the response contains the message.</returns>
    private static Task<string> SendAsync(SecureNode node, string key, string request) =>
        request switch
        {
            "REST fetch" => RestAsync(node, key, $"/v1/topics/orders/partitions/0/messages?offset=0&waitMs={WaitMillis}", null),
            "REST poll" => RestAsync(node, key, "/v1/groups/workers/poll", $$"""{"topic":"orders","waitMs":{{WaitMillis}}}"""),
            "gRPC fetch" => GrpcAsync(
                node,
                key,
                "GoQueue/Fetch",
                new V1.FetchRequest
                {
                    Topic = "orders",
                    Offset = 0,
                    WaitMs = WaitMillis,
                }
            ),
            "gRPC subscribe" => GrpcAsync(
                node,
                key,
                "GoQueue/Subscribe",
                new V1.SubscribeRequest
                {
                    Topic = "orders",
                    Offset = 0,
                    MaxMessages = 1,
                }
            ),
            "gRPC poll" => GrpcAsync(
                node,
                key,
                "Groups/Poll",
                new V1.GroupsPollRequest
                {
                    Group = "workers",
                    Topics = { "orders" },
                    WaitMs = WaitMillis,
                }
            ),
            "Kafka fetch" => KafkaFetchAsync(node, key),
            _ => ShareFetchAsync(node, key),
        };

    private static async Task<string> RestAsync(SecureNode node, string key, string path, string? body)
    {
        using HttpClient http = new() { BaseAddress = node.Node.Http.BaseAddress };
        http.DefaultRequestHeaders.Add("Authorization", $"Bearer {key}");
        using HttpResponseMessage response = await (
            body is null ? http.GetAsync(path) : http.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"))
        );
        return Delivered(await response.Content.ReadAsByteArrayAsync()) ?? response.StatusCode.ToString();
    }

    private static async Task<string> GrpcAsync(SecureNode node, string key, string method, IMessage request)
    {
        using HttpClient http = new()
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        http.DefaultRequestHeaders.Add("Authorization", $"Bearer {key}");
        byte[] frame = [0, 0, 0, 0, 0, .. request.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), request.CalculateSize());
        using ByteArrayContent content = new(frame) { Headers = { ContentType = new("application/grpc") } };
        using HttpResponseMessage response = await http.PostAsync($"http://{node.Node.Host.Addresses.Grpc}/goqueue.v1.{method}", content);
        return Delivered(await response.Content.ReadAsByteArrayAsync())
            ?? response.Headers.Concat(response.TrailingHeaders).Single(static header => header.Key == "grpc-status").Value.Single();
    }

    private static async Task<string> KafkaFetchAsync(SecureNode node, string key)
    {
        using KafkaWire client = await node.ConnectKafkaAsync("PLAIN", key);
        byte[]? response = await client.TryAskAsync(
            ApiKey.Fetch,
            12,
            new FetchRequest
            {
                WaitMillis = WaitMillis,
                MinBytes = 1,
                MaxBytes = 1 << 20,
                Topics = [new() { Name = "orders", Partitions = [new() { KnownEpoch = -1, MaxBytes = 1 << 20 }] }],
            }
        );
        return await OutcomeAsync(client, response!, KafkaWire.Read<FetchResponse>(response!, 12).Topics[0].Partitions[0].Error);
    }

    private static async Task<string> ShareFetchAsync(SecureNode node, string key)
    {
        Assert.True(
            node.Node.Host.Services.GetRequiredService<BrokerPorts>().Image.TryGetTopic("orders", out Metadata.Topics.TopicImage? topic)
        );
        using KafkaWire client = await node.ConnectKafkaAsync("PLAIN", key);
        byte[]? response = await client.TryAskAsync(
            ApiKey.ShareFetch,
            1,
            new ShareFetchRequest
            {
                Group = "workers",
                MemberId = "member",
                WaitMillis = WaitMillis,
                MaxBytes = 1 << 20,
                MaxMessages = 10,
                Topics = [new() { Id = topic.Id.Value, Partitions = [new() { Index = 0 }] }],
            }
        );
        return await OutcomeAsync(client, response!, KafkaWire.Read<ShareFetchResponse>(response!, 1).Topics[0].Partitions[0].Error);
    }

    /// <summary>The fetch always gets a response, so that a re-authentication that was sent after it is not lost.</summary>
    private static async Task<string> OutcomeAsync(KafkaWire client, byte[] response, KafkaError error) =>
        Delivered(response) ?? (await client.IsServedAsync() ? error.ToString() : $"{error}, then closed");

    private static string? Delivered(byte[] response) =>
        Encoding.Latin1.GetString(response).Contains(Secret, StringComparison.Ordinal) ? "delivered" : null;

    /// <summary>Passes calls on to the real broker and reports the first read.</summary>
    public class ReadObserver : DispatchProxy
    {
        public object? Real { get; set; }

        public TaskCompletionSource? Reached { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            object? result = targetMethod!.Invoke(Real, args);
            if (targetMethod.Name is "FetchAsync" or "PollAsync")
            {
                Reached!.TrySetResult();
            }

            return result;
        }
    }
}
