using System.Buffers;
using System.Buffers.Binary;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>What a share consumer does wrong. One that does everything right is judged in tests/acceptance/kafka.</summary>
public sealed class ShareGroupTests
{
    private const short ShareFetch = 78;
    private const short ShareAcknowledge = 79;
    private const short InvalidRecordState = 121;
    private const short SessionNotFound = 122;
    private const short InvalidSessionEpoch = 123;
    private const byte Accept = 1;
    private const byte Release = 2;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_what_a_consumer_has_can_be_settled_and_in_the_order_of_its_requests(bool isCancelled)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders", partitions: 1);
        await node.PublishAsync("orders", """{"value":"a"}""");
        Assert.True(
            node.Host.Services.GetRequiredService<BrokerPorts>().Image.TryGetTopic("orders", out Metadata.Topics.TopicImage? topic)
        );
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        Assert.Equal(SessionNotFound, ErrorOf(await AcknowledgeAsync(epoch: 1, offset: 0)));
        byte[] fetched = (
            await AskAsync(
                ShareFetch,
                0,
                static body =>
                {
                    KafkaWire.Int32(body, 10_000); // how long to wait
                    KafkaWire.Int32(body, 1);
                    KafkaWire.Int32(body, 1 << 20);
                    KafkaWire.Int32(body, 10); // messages
                    KafkaWire.Int32(body, 10);
                },
                offset: null
            )
        )!;
        Assert.Equal(0, ErrorOf(fetched));
        // offsets 0 to 0 for the first time, and nothing behind it
        Assert.Equal([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0], fetched[^23..]);

        if (isCancelled)
        {
            // Kafka cannot tell the consumer, whose acknowledgement then ends the job.
            const string Running = """{"topic":"orders","selection":{"state":"running"}}""";
            Assert.Equal(
                1,
                (await node.SendAsync("POST", "/v1/groups/workers/jobs/cancel", Running)).Json.GetProperty("changed").GetInt32()
            );
        }

        Assert.Equal(InvalidSessionEpoch, ErrorOf(await AcknowledgeAsync(epoch: 7, offset: 0)));
        Assert.Equal(InvalidRecordState, PartitionErrorOf(await AcknowledgeAsync(epoch: 1, offset: 5)));
        Assert.Equal(0, PartitionErrorOf(await AcknowledgeAsync(epoch: 2, offset: 0)));
        Assert.Equal(InvalidRecordState, PartitionErrorOf(await AcknowledgeAsync(epoch: 3, offset: 0)));
        Assert.Equal(
            0,
            (await node.SendAsync("GET", "/v1/groups/workers")).Json.GetProperty("partitions")[0].GetProperty("lag").GetInt64()
        );

        Task<byte[]?> AcknowledgeAsync(int epoch, long offset) => AskAsync(ShareAcknowledge, epoch, static _ => { }, offset);

        async Task<byte[]?> AskAsync(short key, int epoch, Action<ArrayBufferWriter<byte>> limits, long? offset) =>
            await SendAsync(client, topic.Id.Value, key, epoch, limits, offset, Accept);
    }

    [Fact]
    public async Task A_record_that_is_always_released_does_not_starve_the_others()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders", partitions: 1, settings: """{"maxAttempts":1000,"retryBackoffMs":0}""");
        await node.SendAsync("POST", "/v1/topics/orders/batch", """{"messages":[{"value":"x"},{"value":"a"},{"value":"b"}]}""");
        Assert.True(
            node.Host.Services.GetRequiredService<BrokerPorts>().Image.TryGetTopic("orders", out Metadata.Topics.TopicImage? topic)
        );
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        List<long> offsets = [];
        for (int epoch = 0; offsets.Count < 6; epoch += 2)
        {
            byte[] fetched = (await SendAsync(client, topic.Id.Value, ShareFetch, epoch, OneRecord, null, Accept))!;
            offsets.Add(BinaryPrimitives.ReadInt64BigEndian(fetched.AsSpan(^23)));
            await SendAsync(
                client,
                topic.Id.Value,
                ShareAcknowledge,
                epoch + 1,
                static _ => { },
                offsets[^1],
                offsets[^1] == 0 ? Release : Accept
            );
        }

        Assert.Equal([0, 0, 0, 1, 0, 2], offsets);

        static void OneRecord(ArrayBufferWriter<byte> body) =>
            Array.ForEach([10_000, 1, 1 << 20, 1, 1], limit => KafkaWire.Int32(body, limit));
    }

    private static Task<byte[]?> SendAsync(
        KafkaWire client,
        Guid topic,
        short key,
        int epoch,
        Action<ArrayBufferWriter<byte>> limits,
        long? offset,
        byte type
    ) => client.AskAsync(key, 1, body =>
        {
            body.Write<byte>([0, 8, .. "workers"u8, 3, .. "m1"u8]);
            KafkaWire.Int32(body, epoch);
            limits(body);
            body.Write<byte>([2, .. topic.ToByteArray(bigEndian: true), 2]);
            KafkaWire.Int32(body, 0); // the partition
            body.Write<byte>([offset is null ? (byte)1 : (byte)2]);
            if (offset is { } acknowledged)
            {
                for (int i = 0; i < 2; i++) // from and to
                {
                    KafkaWire.Int32(body, 0);
                    KafkaWire.Int32(body, (int)acknowledged);
                }

                body.Write<byte>([2, type, 0]);
            }

            body.Write<byte>([0, 0]);
            body.Write<byte>(key == ShareFetch ? [1, 0] : [0]);
        });

    /// <summary>Behind the end of the header and the pause.</summary>
    private static short ErrorOf(byte[]? answer) => BinaryPrimitives.ReadInt16BigEndian(answer.AsSpan(5));

    /// <summary>Behind the error and its text come a topic with its id, and a partition with its number.</summary>
    private static short PartitionErrorOf(byte[]? answer) => BinaryPrimitives.ReadInt16BigEndian(answer.AsSpan(5 + 2 + 1 + 1 + 16 + 1 + 4));
}
