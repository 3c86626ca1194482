using System.Net;
using System.Text;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>What a caller reads who has used up a quota. Limits of 1 are used up for minutes, so that the time decides nothing.</summary>
public sealed class QuotaTests
{
    [Theory]
    [InlineData("tenant acme")]
    [InlineData("user billing")]
    [Trait("Speed", "Slow")]
    public async Task What_somebody_has_is_limited_and_the_refusal_says_what_to_do(string who)
    {
        await using SecureNode node = await SecureNode.StartAsync();
        await using GoQueueClient admin = node.Connect(node.AdminKey);
        await admin.Tenants.CreateAsync("acme");
        string acme = (
            await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", """{"user":"billing","roles":["admin"],"tenant":"acme"}""")
        )
            .Json.GetProperty("secret")
            .GetString()!;
        await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        Contracts.V1.Quota quota = who == "tenant acme" ? new() { Tenant = "acme" } : new() { User = "billing" };
        await admin.Tenants.SetQuotaAsync(
            new(quota)
            {
                MaxOpenTransactions = 1,
                MaxDelayedMessages = 1,
                MaxTopics = 1,
            }
        );

        Assert.Equal(
            HttpStatusCode.OK,
            (await node.SendAsync(acme, "POST", "/v1/transactions/begin", """{"transactionalId":"a"}""")).Status
        );
        RestAnswer refused = await node.SendAsync(acme, "POST", "/v1/transactions/begin", """{"transactionalId":"b"}""");
        refused.IsRefused(HttpStatusCode.Conflict, "QUOTA_EXCEEDED");
        Assert.Contains(
            $"{who} has a quota of 1 open transactions and uses 1, so this request exceeds the quota; commit or abort open transactions, or ask an admin to raise the quota",
            refused.Detail,
            StringComparison.Ordinal
        );

        refused = await node.SendAsync(acme, "POST", "/v1/topics", """{"name":"bills"}""");
        refused.IsRefused(HttpStatusCode.Conflict, "QUOTA_EXCEEDED");
        Assert.Contains(
            $"{who} has a quota of 1 topics and uses 1, so this request exceeds the quota; delete unused resources",
            refused.Detail,
            StringComparison.Ordinal
        );

        const string Later = """{"value":"later","delayMs":3600000}""";
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", Later)).Status);
        await Eventually.TrueAsync(
            async () => (refused = await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", Later)).Status != HttpStatusCode.OK,
            "too many wait"
        );
        refused.IsRefused(HttpStatusCode.Conflict, "QUOTA_EXCEEDED");
        Assert.Contains("delayed messages", refused.Detail, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", """{"value":"now"}""")).Status);

        // A quota below what is stored takes nothing away.
        await admin.Tenants.SetQuotaAsync(new(quota) { MaxStoredBytes = 1 });
        await Eventually.TrueAsync(
            async () =>
                (refused = await node.SendAsync(acme, "POST", "/v1/topics/orders/publish", """{"value":"more"}""")).Status
                != HttpStatusCode.OK,
            "there is no room left"
        );
        refused.IsRefused(HttpStatusCode.Conflict, "QUOTA_EXCEEDED");
        Assert.Contains("delete topics or shorten their retention", refused.Detail, StringComparison.Ordinal);
        Assert.Contains(
            "now",
            (await node.SendAsync(acme, "GET", "/v1/topics/orders/partitions/0/messages")).Json.ToString(),
            StringComparison.Ordinal
        );
        Contracts.V1.QuotaUse used = (await admin.Tenants.ListQuotasAsync()).Single().Used;
        Assert.Equal((1, 1), (used.Topics, used.OpenTransactions));
        Assert.True(used.StoredBytes > 1);
    }

    [Fact]
    public async Task Topics_count_for_the_client_that_made_them()
    {
        await using TestNode node = await TestNode.StartAsync();
        await SetAsync(node, """{"client":"maker","maxTopics":1}""");
        using HttpClient maker = Caller(node, "maker");
        Assert.Equal(HttpStatusCode.Created, await MakeAsync(maker, "a"));
        Assert.Equal(HttpStatusCode.Conflict, await MakeAsync(maker, "b"));
        using HttpClient other = Caller(node, "other");
        Assert.Equal(HttpStatusCode.Created, await MakeAsync(other, "b"));

        static async Task<HttpStatusCode> MakeAsync(HttpClient client, string topic)
        {
            using StringContent body = new($$"""{"name":"{{topic}}"}""", Encoding.UTF8, "application/json");
            using HttpResponseMessage answer = await client.PostAsync(new Uri("/v1/topics", UriKind.Relative), body);
            return answer.StatusCode;
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Who_reads_or_asks_too_much_waits_or_is_told_when_to_come_again()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        await node.PublishAsync("orders", $$"""{"value":"{{new string('x', 5000)}}"}""");
        await SetAsync(node, """{"client":"reader","readBytesPerSecond":1}""");
        await SetAsync(node, """{"client":"asker","requestsPerSecond":1}""");

        node.Http.DefaultRequestHeaders.Add("goqueue-client-id", "reader");
        await node.ReadAsync("orders");
        RestAnswer refused = await node.SendAsync("GET", "/v1/topics/orders/partitions/0/messages");
        refused.IsRefused(HttpStatusCode.TooManyRequests, "OVERLOADED");
        Assert.Contains("client reader has exceeded its quota of 1 read bytes/s: retry in", refused.Detail, StringComparison.Ordinal);
        Assert.InRange(int.Parse(refused.Headers["Retry-After"], System.Globalization.CultureInfo.InvariantCulture), 11, 3600);
        (await node.SendAsync("POST", "/v1/groups/g/poll", """{"topic":"orders"}""")).IsRefused(
            HttpStatusCode.TooManyRequests,
            "OVERLOADED"
        );
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("GET", "/v1/topics/orders")).Status);
        await SetAsync(node, """{"client":"reader","readBytesPerSecond":0}""");
        await node.ReadAsync("orders");

        node.Http.DefaultRequestHeaders.Remove("goqueue-client-id");
        node.Http.DefaultRequestHeaders.Add("goqueue-client-id", "asker");
        int asked = 0;
        RestAnswer answer;
        do
        {
            answer = await node.SendAsync("GET", "/v1/topics/orders");
            Assert.Equal(HttpStatusCode.OK, answer.Status);
        } while (!answer.Headers.ContainsKey("goqueue-throttle-ms") && ++asked < 100);
        Assert.InRange(asked, 1, 99);
    }

    [Fact]
    public async Task Connections_beyond_the_quota_are_refused_until_another_one_ends()
    {
        await using TestNode node = await TestNode.StartAsync();
        await SetAsync(node, """{"client":"few","maxConnections":1}""");
        using HttpClient second = Caller(node, "few");
        using (HttpClient first = Caller(node, "few"))
        {
            Assert.Equal(HttpStatusCode.OK, (await first.GetAsync(new Uri("/v1/topics", UriKind.Relative))).StatusCode);
            using HttpResponseMessage refused = await second.GetAsync(new Uri("/v1/topics", UriKind.Relative));
            Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
            Assert.Contains(
                "client few has a quota of 1 connections and uses 1, so this request exceeds the quota; close or share connections",
                await refused.Content.ReadAsStringAsync(),
                StringComparison.Ordinal
            );
            Assert.True(refused.Headers.ConnectionClose);
            Assert.Equal(HttpStatusCode.OK, (await first.GetAsync(new Uri("/v1/topics", UriKind.Relative))).StatusCode);
        }

        await Eventually.TrueAsync(
            async () => (await second.GetAsync(new Uri("/v1/topics", UriKind.Relative))).IsSuccessStatusCode,
            "the place is free again"
        );
    }

    [Fact]
    public async Task Kafka_clients_are_told_by_throttle_time()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders");
        await SetAsync(node, """{"client":"test","publishBytesPerSecond":1,"readBytesPerSecond":1}""");
        using KafkaWire producer = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        using RecordBatchBuilder builder = new();
        Assert.True(builder.TryAppend(UnixMillis.From(TimeProvider.System), "k"u8, new byte[5000], 1 << 20));
        using SharedBuffer batch = builder.Build();

        byte[] stored = (await producer.AskAsync(0, 3, body =>
            {
                KafkaWire.Int16(body, -1); // no transaction
                KafkaWire.Int16(body, -1); // all replicas
                KafkaWire.Int32(body, 1000);
                KafkaWire.Int32(body, 1);
                KafkaWire.Text(body, "orders");
                KafkaWire.Int32(body, 1);
                KafkaWire.Int32(body, 0);
                KafkaWire.Int32(body, batch.Length);
                System.Buffers.BuffersExtensions.Write(body, batch.Span);
            }))!;
        using KafkaWire consumer = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        byte[] read = await FetchAsync(consumer);
        using KafkaWire second = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        byte[] throttled = await FetchAsync(second);

        // A debt is at most one hour, of which the burst covers one second.
        Assert.All([stored[^4..], read, throttled], static bytes => Assert.InRange(ThrottleOf(bytes), 3_000_000, 3_599_000));
        Assert.True(read.Length > 5000, "what was asked for came at once");
        Assert.Equal(8, throttled.Length);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("kafka")]
    [InlineData("read")]
    [InlineData("poll")]
    [InlineData("grpc")]
    [InlineData("sqs")]
    public async Task A_read_returns_at_most_ten_seconds_of_its_quota(string how)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "sqs-port=0"]);
        Sqs.SqsClient sqs = new(node);
        await sqs.CreateAsync("orders");
        for (int i = 0; i < 10; i++)
        {
            await sqs.SendAsync("orders", Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(5000)));
        }

        await SetAsync(node, """{"tenant":"default","readBytesPerSecond":3500}""");
        using KafkaWire wire = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        int messages = how switch
        {
            "kafka" => (await FetchAsync(wire)).Length / 10_000,
            "read" => CountOf(await node.SendAsync("GET", "/v1/topics/orders/partitions/0/messages?offset=earliest")),
            "poll" => CountOf(await node.SendAsync("POST", "/v1/groups/g/poll", """{"topic":"orders","max":10}""")),
            "grpc" => await FetchAsync(node) / 10_000,
            _ => (await sqs.ReceiveAsync("orders")).Length,
        };

        Assert.Equal(3, messages);

        static int CountOf(RestAnswer answer) => answer.Json.GetProperty("messages").GetArrayLength();
    }

    /// <summary>Returns the size of a gRPC response.</summary>
    private static async Task<int> FetchAsync(TestNode node)
    {
        using HttpClient http = new()
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        byte[] request = Google.Protobuf.MessageExtensions.ToByteArray(new Contracts.V1.FetchRequest { Topic = "orders", Offset = 0 });
        using ByteArrayContent content = new([0, 0, 0, 0, (byte)request.Length, .. request])
        {
            Headers = { ContentType = new("application/grpc") },
        };
        using HttpResponseMessage response = await http.PostAsync($"http://{node.Host.Addresses.Grpc}/goqueue.v1.GoQueue/Fetch", content);
        return (await response.Content.ReadAsByteArrayAsync()).Length;
    }

    [Fact]
    public async Task A_read_pays_only_for_the_messages_of_a_batch_that_it_returns()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        string large = System.Security.Cryptography.RandomNumberGenerator.GetHexString(500_000);
        await node.SendAsync("POST", "/v1/topics/orders/batch", $$"""{"messages":[{"value":"a"},{"value":"{{large}}"}]}""");
        await SetAsync(node, """{"tenant":"default","readBytesPerSecond":2000}""");

        for (int i = 0; i < 2; i++)
        {
            Assert.Equal(
                HttpStatusCode.OK,
                (await node.SendAsync("GET", "/v1/topics/orders/partitions/0/messages?offset=earliest&limit=1")).Status
            );
        }
    }

    [Fact]
    public async Task A_poll_pays_only_for_its_share_of_a_batch()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        string messages = string.Join(',', Enumerable.Repeat($$"""{"value":"{{new string('x', 1000)}}"}""", 500));
        await node.SendAsync("POST", "/v1/topics/orders/batch", $$"""{"messages":[{{messages}}]}""");
        await SetAsync(node, """{"tenant":"default","readBytesPerSecond":4000}""");

        for (int i = 0; i < 2; i++)
        {
            Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("POST", "/v1/groups/g/poll", """{"topic":"orders","max":1}""")).Status);
        }
    }

    private static int ThrottleOf(byte[] bytes) => System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(bytes);

    private static async Task<byte[]> FetchAsync(KafkaWire wire) => (await wire.AskAsync(1, 4, static body =>
            {
                KafkaWire.Int32(body, -1); // no replica
                KafkaWire.Int32(body, 0);
                KafkaWire.Int32(body, 1);
                KafkaWire.Int32(body, 1 << 20);
                System.Buffers.BuffersExtensions.Write(body, new byte[1]);
                KafkaWire.Int32(body, 1);
                KafkaWire.Text(body, "orders");
                KafkaWire.Int32(body, 1);
                KafkaWire.Int32(body, 0);
                KafkaWire.Int32(body, 0); // offset
                KafkaWire.Int32(body, 0);
                KafkaWire.Int32(body, 1 << 20);
            }))!;

    private static HttpClient Caller(TestNode node, string name)
    {
        HttpClient caller = new() { BaseAddress = node.Http.BaseAddress };
        caller.DefaultRequestHeaders.Add("goqueue-client-id", name);
        return caller;
    }

    private static async Task SetAsync(TestNode node, string quota)
    {
        using StringContent body = new(quota, Encoding.UTF8, "application/json");
        Assert.Equal(HttpStatusCode.OK, (await node.Http.PatchAsync(new Uri("/v1/quotas", UriKind.Relative), body)).StatusCode);
    }
}
