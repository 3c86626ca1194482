using System.Buffers;
using System.Text;
using System.Text.Json;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Topics;
using GoQueue.Kafka.Transactions;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>
/// Transactions of clients that have an identity for each (KIP-890): they tell nobody of the partitions before they write to them.
/// </summary>
public sealed class NewestTransactionTests : IAsyncLifetime
{
    private const string Id = "copies";

    private TestNode node = null!;
    private KafkaWire client = null!;

    public async Task InitializeAsync()
    {
        node = await TestNode.StartAsync(["kafka-port=0"]);
        client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await node.DisposeAsync();
    }

    [Fact]
    public async Task The_end_of_a_transaction_answers_the_identity_of_the_next()
    {
        ApiVersionsResponse versions = await client.AskAsync<ApiVersionsRequest, ApiVersionsResponse>(
            ApiKey.ApiVersions,
            3,
            new ApiVersionsRequest { Software = "test", SoftwareVersion = "1" }
        );
        Assert.Equal(
            ["group.version 1", "metadata.version 27", "share.version 1", "transaction.version 2"],
            versions.Active.Select(static feature => $"{feature.Name} {feature.Highest}")
        );
        ProducerIdentity first = await BeginAsync(null);

        Assert.Equal(KafkaError.None, await ProduceAsync(first, "committed"));
        ProducerIdentity second = await EndAsync(first, isCommit: true);
        Assert.Equal(first with { Epoch = (short)(first.Epoch + 1) }, second);
        Assert.Equal(KafkaError.InvalidProducerEpoch, await ProduceAsync(first, "late"));
        Assert.Equal(KafkaError.None, await ProduceAsync(second, "aborted"));
        ProducerIdentity third = await EndAsync(second, isCommit: false);
        Assert.Equal(third, await EndAsync(second, isCommit: false)); // the answer was lost, say

        Assert.Equal(KafkaError.None, await ProduceAsync(third, "committed, too"));
        await EndAsync(third, isCommit: true);
        string[] values =
        [
            .. (await node.SendAsync("GET", "/v1/topics/orders/partitions/0/messages?offset=0"))
                .Json.GetProperty("messages")
                .EnumerateArray()
                .Select(static message => message.GetProperty("value").GetString()!),
        ];
        Assert.Equal(["committed", "committed, too"], values);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_client_that_did_not_hear_of_the_end_goes_on_and_one_that_was_replaced_does_not()
    {
        ProducerIdentity first = await BeginAsync(null);
        await ProduceAsync(first, "a");
        await EndAsync(first, isCommit: true);

        ProducerIdentity next = await BeginAsync(first);
        Assert.True(next.Epoch > first.Epoch);
        Assert.Equal(KafkaError.None, await ProduceAsync(next, "b"));
        await EndAsync(next, isCommit: true);
        await BeginAsync(null); // another program of the same name

        Assert.Equal(KafkaError.ProducerFenced, (await InitAsync(next)).Error);
        Assert.Equal(KafkaError.InvalidProducerEpoch, await ProduceAsync(next with { Epoch = (short)(next.Epoch + 1) }, "c"));
    }

    [Fact]
    public async Task Positions_move_with_the_transaction()
    {
        await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        ProducerIdentity first = await BeginAsync(null);
        await SendPositionAsync(first, 1);
        Assert.Equal(0, await PositionAsync());

        await EndAsync(first, isCommit: true);

        await Eventually.TrueAsync(async () => await PositionAsync() == 1, "the position has moved");

        async Task<long> PositionAsync() =>
            (await node.SendAsync("GET", "/v1/groups/billing"))
                .Json.GetProperty("partitions")
                .EnumerateArray()
                .Select(static partition =>
                    partition.TryGetProperty("committed", out JsonElement at) && at.ValueKind == JsonValueKind.Number ? at.GetInt64() : 0
                )
                .Single();
    }

    /// <summary>Who takes a partition over must not begin before what the last owner may still commit.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_position_is_not_told_as_stable_while_a_transaction_may_move_it()
    {
        await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        ProducerIdentity first = await BeginAsync(null);
        await SendPositionAsync(first, 1);

        Assert.Equal((KafkaError.UnstableOffsetCommit, -1), await FetchAsync(isStable: true));
        Assert.Equal((KafkaError.None, -1), await FetchAsync(isStable: false));

        await EndAsync(first, isCommit: true);
        (KafkaError Error, long Offset) told = default;
        await Eventually.TrueAsync(async () => (told = await FetchAsync(isStable: true)).Error == KafkaError.None, "it is decided");
        Assert.Equal(1, told.Offset);

        async Task<(KafkaError Error, long Offset)> FetchAsync(bool isStable)
        {
            OffsetFetchRequest request = new()
            {
                Group = "billing",
                IsStable = isStable,
                Topics = [new OffsetFetchRequest.Topic { Name = "orders", Partitions = [0] }],
            };
            OffsetFetchResponse.Partition stand = (
                await client.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(ApiKey.OffsetFetch, 7, request)
            )
                .Topics[0]
                .Partitions[0];
            return (stand.Error, stand.Offset);
        }
    }

    private async Task SendPositionAsync(ProducerIdentity transaction, long offset)
    {
        TxnOffsetCommitResponse committed = await client.AskAsync<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
            ApiKey.TxnOffsetCommit,
            5,
            new TxnOffsetCommitRequest
            {
                TransactionalId = Id,
                Group = "billing",
                Producer = transaction.Id.Value,
                Epoch = transaction.Epoch,
                MemberId = string.Empty,
                Topics =
                [
                    new TxnOffsetCommitRequest.Topic
                    {
                        Name = "orders",
                        Partitions = [new TxnOffsetCommitRequest.Partition { Index = 0, Offset = offset }],
                    },
                ],
            }
        );
        Assert.Equal(KafkaError.None, committed.Topics[0].Partitions[0].Error);
    }

    private async Task<ProducerIdentity> BeginAsync(ProducerIdentity? known)
    {
        InitProducerIdResponse begun = await InitAsync(known);
        Assert.Equal(KafkaError.None, begun.Error);
        return new ProducerIdentity(new ProducerId(begun.Producer), begun.Epoch);
    }

    private Task<InitProducerIdResponse> InitAsync(ProducerIdentity? known) =>
        client.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(
            ApiKey.InitProducerId,
            4,
            new InitProducerIdRequest
            {
                TransactionalId = Id,
                TimeoutMillis = 30_000,
                Producer = known?.Id.Value ?? -1,
                Epoch = known?.Epoch ?? -1,
            }
        );

    private async Task<ProducerIdentity> EndAsync(ProducerIdentity transaction, bool isCommit)
    {
        EndTxnResponse ended = await client.AskAsync<EndTxnRequest, EndTxnResponse>(
            ApiKey.EndTxn,
            5,
            new EndTxnRequest
            {
                TransactionalId = Id,
                Producer = transaction.Id.Value,
                Epoch = transaction.Epoch,
                IsCommit = isCommit,
            }
        );
        Assert.Equal(KafkaError.None, ended.Error);
        return new ProducerIdentity(new ProducerId(ended.Next), ended.NextEpoch);
    }

    private async Task<KafkaError> ProduceAsync(ProducerIdentity transaction, string value)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: true);
        Assert.True(builder.TryAppend(UnixMillis.From(TimeProvider.System), [], Encoding.UTF8.GetBytes(value), 1000));
        using SharedBuffer batch = builder.Build(transaction.Id, transaction.Epoch, baseSequence: 0);
        ProduceResponse stored = await client.AskAsync<ProduceRequest, ProduceResponse>(
            ApiKey.Produce,
            12,
            new ProduceRequest
            {
                TransactionalId = Id,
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
        return stored.Topics[0].Partitions[0].Error;
    }
}
