using GoQueue.Client;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Grpc;

/// <summary>
/// Message ids through the .NET client, against a whole node: whichever way a repeat is sent, it is reported as one, with the offset of the
/// first.
/// </summary>
public sealed class ClientMessageIdTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_repeat_of_another_producer_is_reported_with_the_first_offset()
    {
        await using GoQueueClient client = Connect();
        await client.Admin.CreateTopicAsync("client-ids", partitions: 3);
        ProducerMessage[] messages =
        [
            .. "abcdefgh".Select(static id => new ProducerMessage { Value = "v"u8.ToArray(), MessageId = $"{id}" }),
        ];
        await using GoQueueProducer first = client.CreateProducer();
        await using GoQueueProducer second = client.CreateProducer();

        IReadOnlyList<DeliveryReport> stored = await first.SendBatchAsync("client-ids", messages);
        IReadOnlyList<DeliveryReport> repeated = await second.SendBatchAsync(
            "client-ids",
            [.. messages, new ProducerMessage { MessageId = "new" }]
        );
        DeliveryReport single = await second.SendAsync("client-ids", messages[3]);

        Assert.All(stored, static report => Assert.False(report.IsDuplicate));
        Assert.Equal(
            stored.Select(static report => (report.Partition, report.Offset, true)),
            repeated.Take(messages.Length).Select(static report => (report.Partition, report.Offset, report.IsDuplicate))
        );
        Assert.False(repeated[^1].IsDuplicate);
        Assert.Equal((stored[3].Partition, stored[3].Offset, true), (single.Partition, single.Offset, single.IsDuplicate));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_repeat_of_a_delayed_message_is_reported_with_the_first_offset()
    {
        await using GoQueueClient client = Connect();
        await client.Admin.CreateTopicAsync("client-delayed-ids", partitions: 3);
        ProducerMessage message = new() { Value = "v"u8.ToArray(), MessageId = "reminder-1" };

        DelayedReport stored = await client.Delayed.PublishAsync("client-delayed-ids", message, TimeSpan.FromHours(1));
        DelayedReport repeated = await client.Delayed.PublishAsync("client-delayed-ids", message, TimeSpan.FromHours(1));

        Assert.False(stored.IsDuplicate);
        Assert.Equal(stored with { IsDuplicate = true }, repeated);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task T4_a_repeat_within_a_transaction_is_reported_with_the_first_offset()
    {
        await using GoQueueClient client = Connect();
        await client.Admin.CreateTopicAsync("client-transaction-ids", partitions: 3);
        ProducerMessage message = new() { Value = "v"u8.ToArray(), MessageId = "invoice-1" };
        await using GoQueueTransaction transaction = await client.Transactions.BeginAsync("client ids");

        DeliveryReport stored = await transaction.PublishAsync("client-transaction-ids", message);
        DeliveryReport repeated = await transaction.PublishAsync("client-transaction-ids", message);
        await transaction.CommitAsync();

        Assert.False(stored.IsDuplicate);
        Assert.Equal((stored.Partition, stored.Offset, true), (repeated.Partition, repeated.Offset, repeated.IsDuplicate));
    }

    private GoQueueClient Connect() => GoQueueClient.Connect(fixture.Node.Host.Addresses.Grpc.ToString());
}
