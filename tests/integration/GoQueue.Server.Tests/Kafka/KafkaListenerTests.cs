using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Text;
using System.Text.Json;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>
/// What stock clients do not send: wrong versions, strange requests, half a login. The clients themselves are judged in
/// tests/acceptance/kafka.
/// </summary>
public sealed class KafkaListenerTests
{
    private const short ListOffsets = 2;
    private const short Metadata = 3;
    private const short OffsetFetch = 9;
    private const short JoinGroup = 11;
    private const short SaslHandshake = 17;
    private const short ApiVersions = 18;
    private const short CreateTopics = 19;
    private const short SaslAuthenticate = 36;
    private const short OffsetDelete = 47;

    [Fact]
    public async Task A_client_that_is_too_new_is_told_the_versions_in_the_oldest_form()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        byte[]? answer = await client.AskAsync(ApiVersions, 99, static _ => { });

        Assert.Equal(35, BinaryPrimitives.ReadInt16BigEndian(answer));
        int count = BinaryPrimitives.ReadInt32BigEndian(answer.AsSpan(2));
        Assert.Equal(6 + (6 * count), answer!.Length);
        (short, short, short)[] ranges =
        [
            .. Enumerable
                .Range(0, count)
                .Select(i => answer.AsSpan(6 + (6 * i))[..6].ToArray())
                .Select(static api =>
                    (
                        BinaryPrimitives.ReadInt16BigEndian(api),
                        BinaryPrimitives.ReadInt16BigEndian(api.AsSpan(2)),
                        BinaryPrimitives.ReadInt16BigEndian(api.AsSpan(4))
                    )
                ),
        ];
        Assert.Contains((ApiVersions, (short)0, (short)4), ranges);
        Assert.Contains(((short)0, (short)0, (short)12), ranges); // or old clients do not compress
        Assert.NotNull(await client.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, -1)));
    }

    [Fact]
    public async Task A_large_request_may_come_in_pieces()
    {
        const int Topics = 10_000;
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "topics.auto-create=false"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        ArrayBufferWriter<byte> request = new();
        KafkaWire.Int32(request, (Metadata << 16) | 1);
        KafkaWire.Int32(request, 7);
        KafkaWire.Text(request, "test");
        KafkaWire.Int32(request, Topics);
        for (int i = 0; i < Topics; i++)
        {
            KafkaWire.Text(request, $"there-is-no-topic-{i:D5}");
        }

        byte[] length = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, request.WrittenCount);
        await client.SendRawAsync([.. length, .. request.WrittenSpan[..^9]]);
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        Assert.NotNull(await other.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, 0))); // the node goes on meanwhile
        await client.SendRawAsync(request.WrittenSpan[^9..].ToArray());

        Assert.True((await client.ReceiveAsync())!.Length > Topics * 20);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_consumer_that_repeats_its_join_over_another_connection_is_one_member()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders", partitions: 3);

        (short error, string drawn) = await JoinAsync(string.Empty);
        Assert.Equal((79, true), (error, drawn.Length > 0));
        Assert.Equal(0, (await JoinAsync(drawn)).Error);
        Assert.Equal(0, (await JoinAsync(drawn)).Error); // the first answer was lost, say

        Assert.Single((await node.SendAsync("GET", "/v1/groups/billing")).Json.GetProperty("members").EnumerateArray());

        async Task<(short Error, string Member)> JoinAsync(string member)
        {
            using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
            byte[] answer = (await client.AskAsync(JoinGroup, 4, body =>
                {
                    KafkaWire.Text(body, "billing");
                    KafkaWire.Int32(body, 10_000);
                    KafkaWire.Int32(body, 10_000);
                    KafkaWire.Text(body, member);
                    KafkaWire.Text(body, "consumer");
                    KafkaWire.Int32(body, 1);
                    KafkaWire.Text(body, "range");
                    KafkaWire.Int32(body, 2 + 4 + 2 + 6 + 4);
                    KafkaWire.Int16(body, 0);
                    KafkaWire.Int32(body, 1);
                    KafkaWire.Text(body, "orders");
                    KafkaWire.Int32(body, -1);
                }))!;
            int at = 4 + 2 + 4; // after the pause, the error and the generation come the protocol, the leader and the member
            string[] texts = new string[3];
            for (int i = 0; i < texts.Length; i++)
            {
                int length = BinaryPrimitives.ReadInt16BigEndian(answer.AsSpan(at));
                texts[i] = Encoding.UTF8.GetString(answer, at + 2, length);
                at += 2 + length;
            }

            return (BinaryPrimitives.ReadInt16BigEndian(answer.AsSpan(4)), texts[2]);
        }
    }

    /// <summary>Their tools take the end of a partition minus the position of the group for its lag.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task RC5_a_group_that_has_read_everything_has_no_lag_behind_an_aborted_transaction()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        Assert.Equal(
            HttpStatusCode.OK,
            (
                await node.SendAsync("POST", "/v1/groups/billing/commit", """{"offsets":[{"topic":"orders","partition":0,"offset":1}]}""")
            ).Status
        );
        Assert.Equal((1, 1), (await PositionAsync(), await EndAsync()));
        string transaction = (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"import"}"""))
            .Json.GetRawText()
            .Trim('{', '}');
        await node.SendAsync("POST", "/v1/transactions/publish", $$"""{{{transaction}},"topic":"orders","value":"b"}""");
        Assert.Equal(1, await PositionAsync());
        await node.SendAsync("POST", "/v1/transactions/abort", $$"""{{{transaction}}}""");

        await Eventually.TrueAsync(
            async () => await PositionAsync() is var position && position > 1 && position + 1 == await EndAsync(),
            "only the abort marker follows the position, as in Kafka"
        );
        JsonElement partition = Assert.Single(
            (await node.SendAsync("GET", "/v1/groups/billing")).Json.GetProperty("partitions").EnumerateArray()
        );
        Assert.Equal((0, 1), (partition.GetProperty("lag").GetInt64(), partition.GetProperty("committed").GetInt64()));
        await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"c"}""");
        Assert.Equal(
            1,
            (await node.SendAsync("GET", "/v1/groups/billing")).Json.GetProperty("partitions")[0].GetProperty("lag").GetInt64()
        );

        async Task<long> PositionAsync() => Last((await client.AskAsync(OffsetFetch, 1, static body =>
                    {
                        KafkaWire.Text(body, "billing");
                        Partition(body);
                    }))!, 8 + 2 + 2); // before the note and the error

        async Task<long> EndAsync() => Last((await client.AskAsync(ListOffsets, 1, static body =>
                    {
                        KafkaWire.Int32(body, -1);
                        Partition(body);
                        KafkaWire.Int32(body, -1); // the time, a long: the latest
                        KafkaWire.Int32(body, -1);
                    }))!, 8);

        static void Partition(ArrayBufferWriter<byte> body)
        {
            KafkaWire.Int32(body, 1);
            KafkaWire.Text(body, "orders");
            KafkaWire.Int32(body, 1);
            KafkaWire.Int32(body, 0);
        }

        static long Last(byte[] answer, int fromEnd) => BinaryPrimitives.ReadInt64BigEndian(answer.AsSpan(answer.Length - fromEnd));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_group_forgets_where_it_stood()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        await node.SendAsync("POST", "/v1/groups/billing/commit", """{"offsets":[{"topic":"orders","partition":0,"offset":1}]}""");

        Assert.Equal(0, BinaryPrimitives.ReadInt16BigEndian((await client.AskAsync(OffsetDelete, 0, PartitionOf("billing")))!.AsSpan(^2)));
        // before the note and the error
        Assert.Equal(-1, BinaryPrimitives.ReadInt64BigEndian((await client.AskAsync(OffsetFetch, 1, PartitionOf("billing")))!.AsSpan(^12)));
        // there is no such group
        Assert.Equal(69, BinaryPrimitives.ReadInt16BigEndian((await client.AskAsync(OffsetDelete, 0, PartitionOf("nobody")))!));

        static Action<ArrayBufferWriter<byte>> PartitionOf(string group) =>
            body =>
            {
                KafkaWire.Text(body, group);
                KafkaWire.Int32(body, 1);
                KafkaWire.Text(body, "orders");
                KafkaWire.Int32(body, 1);
                KafkaWire.Int32(body, 0);
            };
    }

    [Theory]
    [InlineData(4, 0)] // LeaderAndIsr, which is for brokers
    [InlineData(0, 2)] // a producer of before Kafka 1
    [InlineData(-1, 0)]
    [Trait("Speed", "Slow")]
    public async Task A_request_that_is_not_served_ends_the_connection_and_no_other(short key, short version)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        Assert.Null(await client.AskAsync(key, version, static body => KafkaWire.Int32(body, 0)));
        Assert.NotNull(await other.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, 0)));
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("\u0016\u0003\u0001\u0002\u0000\u0001\u0000")]
    [InlineData("\u00ff\u00ff\u00ff\u00ff")]
    [Trait("Speed", "Slow")]
    public async Task What_is_no_Kafka_client_is_hung_up_on(string bytes)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        await client.SendRawAsync(Encoding.Latin1.GetBytes(bytes));

        Assert.Null(await client.ReceiveAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Without_a_login_there_are_versions_and_nothing_else()
    {
        await using SecureNode secure = await SecureNode.StartAsync("kafka-port=0");
        using KafkaWire client = await KafkaWire.ConnectAsync(secure.Node.Host.Addresses.Kafka!);

        Assert.NotNull(await client.AskAsync(ApiVersions, 0, static _ => { }));
        Assert.Null(await client.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, -1)));
    }

    [Fact]
    public async Task Half_a_login_is_none()
    {
        await using SecureNode secure = await SecureNode.StartAsync("kafka-port=0");
        using KafkaWire client = await KafkaWire.ConnectAsync(secure.Node.Host.Addresses.Kafka!);

        Assert.Equal(0, await HandshakeAsync(client, "SCRAM-SHA-256", 1));
        Assert.Equal(0, await SendTokenAsync(client, "n,,n=ada,r=abc"u8.ToArray()));
        Assert.Null(await client.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, -1)));
    }

    [Fact]
    public async Task A_key_is_the_password_and_shows_only_what_its_owner_may_see()
    {
        await using SecureNode secure = await SecureNode.StartAsync("kafka-port=0");
        string key = await secure.CreateKeyAsync("ada");
        await secure.SendAsync(secure.AdminKey, "POST", "/v1/topics", """{"name":"hers","partitions":1}""");
        await secure.SendAsync(secure.AdminKey, "POST", "/v1/topics", """{"name":"others","partitions":1}""");
        await secure.AddRuleAsync("""{"user":"ada","actions":["publish"],"resource":"topic","name":"hers"}""");
        using KafkaWire client = await KafkaWire.ConnectAsync(secure.Node.Host.Addresses.Kafka!);

        Assert.Equal(0, await HandshakeAsync(client, "PLAIN", 1));
        Assert.Equal(0, await LogInAsync(client, key));
        string seen = Encoding.Latin1.GetString((await client.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, -1)))!);

        Assert.Contains("hers", seen, StringComparison.Ordinal);
        Assert.DoesNotContain("others", seen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PLAIN")]
    [InlineData("SCRAM-SHA-256")]
    [InlineData("OAUTHBEARER")]
    [Trait("Speed", "Slow")]
    public async Task A_failed_login_is_told_and_ends_the_connection(string mechanism)
    {
        await using SecureNode secure = await SecureNode.StartAsync("kafka-port=0");
        using KafkaWire client = await KafkaWire.ConnectAsync(secure.Node.Host.Addresses.Kafka!);

        Assert.Equal(0, await HandshakeAsync(client, mechanism, 1));
        Assert.Equal(58, await LogInAsync(client, "wrong"));

        Assert.Null(await client.ReceiveAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Two_tenants_have_topics_of_the_same_name()
    {
        await using SecureNode secure = await SecureNode.StartAsync("kafka-port=0");
        Dictionary<string, string> seen = [];
        foreach ((string tenant, int partitions) in new[] { ("acme", 3), ("umbrella", 5) })
        {
            await secure.SendAsync(secure.AdminKey, "POST", "/v1/tenants", $$"""{"name":"{{tenant}}"}""");
            RestAnswer made = await secure.SendAsync(
                secure.AdminKey,
                "POST",
                "/v1/admin/keys",
                $$"""{"user":"billing","roles":["admin"],"tenant":"{{tenant}}"}"""
            );
            using KafkaWire client = await KafkaWire.ConnectAsync(secure.Node.Host.Addresses.Kafka!);
            Assert.Equal(0, await HandshakeAsync(client, "PLAIN", 1));
            Assert.Equal(0, await LogInAsync(client, made.Json.GetProperty("secret").GetString()!));

            byte[] created = (await client.AskAsync(CreateTopics, 2, body =>
                {
                    KafkaWire.Int32(body, 1);
                    KafkaWire.Text(body, "orders");
                    KafkaWire.Int32(body, partitions);
                    KafkaWire.Int16(body, -1);
                    KafkaWire.Int32(body, 0); // assignments
                    KafkaWire.Int32(body, 0); // settings
                    KafkaWire.Int32(body, 1000);
                    body.Write("\0"u8);
                }))!;
            Assert.Equal("orders\0\0", Encoding.Latin1.GetString(created, 10, 8)); // without an error
            seen[tenant] = Encoding.Latin1.GetString((await client.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, -1)))!);
        }

        Assert.All(seen.Values, static all => Assert.Single(all.Split("orders").Skip(1)));
        Assert.DoesNotContain("acme", string.Concat(seen.Values), StringComparison.Ordinal);
        Assert.True(seen["umbrella"].Length > seen["acme"].Length, "it has more partitions");
    }

    [Fact]
    public async Task An_old_client_logs_in_with_a_bare_token()
    {
        await using SecureNode secure = await SecureNode.StartAsync("kafka-port=0");
        using KafkaWire client = await KafkaWire.ConnectAsync(secure.Node.Host.Addresses.Kafka!);

        Assert.Equal(33, await HandshakeAsync(client, "GSSAPI", 0));
        Assert.Equal(0, await HandshakeAsync(client, "PLAIN", 0));
        await client.SendAsync(Token(secure.AdminKey));

        Assert.Empty((await client.ReceiveAsync())!);
        Assert.NotNull(await client.AskAsync(Metadata, 1, static body => KafkaWire.Int32(body, -1)));
    }

    private static byte[] Token(string key) => Encoding.UTF8.GetBytes($"\0any\0{key}");

    private static async Task<int> HandshakeAsync(KafkaWire client, string mechanism, short version) =>
        BinaryPrimitives.ReadInt16BigEndian(await client.AskAsync(SaslHandshake, version, body => KafkaWire.Text(body, mechanism)));

    private static Task<int> LogInAsync(KafkaWire client, string key) => SendTokenAsync(client, Token(key));

    private static async Task<int> SendTokenAsync(KafkaWire client, byte[] token) =>
        BinaryPrimitives.ReadInt16BigEndian(await client.AskAsync(SaslAuthenticate, 0, body =>
            {
                KafkaWire.Int32(body, token.Length);
                body.Write(token);
            }));
}
