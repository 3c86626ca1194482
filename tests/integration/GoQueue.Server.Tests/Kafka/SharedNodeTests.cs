using System.Buffers;
using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Security.Tenants;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Kafka;

public sealed class SharedNodeTests
{
    [Fact]
    public async Task A_producer_waits_while_its_tenant_has_its_share_under_way_beside_others()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        WritingTenants writing = node.Host.Services.GetRequiredService<WritingTenants>();
        TenantShare share = node.Host.Services.GetRequiredService<QuotaGate>().ShareOf(TenantName.Default);
        share.Enter((int)TenantShares.Bytes); // by another of its connections
        Task<long> last = Task.FromResult(-1L);
        await Eventually.TrueAsync(
            () =>
            {
                writing.RecordWrite("one");
                writing.RecordWrite("another");
                last = last.IsCompletedSuccessfully ? ProduceAsync(client) : last;
                return share.IsWaitedFor;
            },
            "the connection waits"
        );

        share.Leave((int)TenantShares.Bytes);
        long before = await last;
        Assert.Equal(before + 1, await ProduceAsync(client));
    }

    private static async Task<long> ProduceAsync(KafkaWire client)
    {
        using RecordBatchBuilder builder = new();
        Assert.True(builder.TryAppend(UnixMillis.From(TimeProvider.System), [], "value"u8, 1000));
        using SharedBuffer batch = builder.Build();
        ProduceResponse stored = await client.AskAsync<ProduceRequest, ProduceResponse>(
            ApiKey.Produce,
            12,
            new ProduceRequest
            {
                Acks = -1,
                TimeoutMillis = 30_000,
                Topics =
                [
                    new ProduceRequest.Topic
                    {
                        Name = "orders",
                        Partitions = [new ProduceRequest.Partition { Index = 0, Records = new ReadOnlySequence<byte>(batch.Memory) }],
                    },
                ],
            }
        );
        Assert.Equal(KafkaError.None, stored.Topics[0].Partitions[0].Error);
        return stored.Topics[0].Partitions[0].Offset;
    }
}
