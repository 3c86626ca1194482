using System.Buffers;
using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class ProduceBackpressureTests
{
    [Fact]
    public async Task Pipelined_requests_that_exceed_the_write_queue_are_stored_in_order()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "storage.pending-bytes=1MiB"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        byte[] request = Request();
        for (int i = 0; i < 40; i++)
        {
            await client.SendAsync(request);
        }

        for (long offset = 0; offset < 40; offset++)
        {
            byte[] response = (await client.ReceiveAsync())!;
            Assert.Equal(offset, BinaryPrimitives.ReadInt64BigEndian(response.AsSpan(^20))); // before the append time and the throttle time
        }
    }

    private static byte[] Request()
    {
        using RecordBatchBuilder builder = new();
        Assert.True(builder.TryAppend(new UnixMillis(1), [], new byte[600_000], int.MaxValue));
        using SharedBuffer batch = builder.Build();
        ArrayBufferWriter<byte> to = new();
        KafkaWire.Int16(to, (short)ApiKey.Produce);
        KafkaWire.Int16(to, 3); // version
        KafkaWire.Int32(to, 7); // correlation id
        KafkaWire.Text(to, "test");
        KafkaWire.Int16(to, -1); // no transactional id
        KafkaWire.Int16(to, -1); // acks
        KafkaWire.Int32(to, 30_000);
        KafkaWire.Int32(to, 1);
        KafkaWire.Text(to, "orders");
        KafkaWire.Int32(to, 1);
        KafkaWire.Int32(to, 0); // partition
        KafkaWire.Int32(to, batch.Length);
        to.Write(batch.Span);
        return to.WrittenSpan.ToArray();
    }
}
