using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Tests.Transactions;

/// <summary>
/// Clients that keep their identity over transactions (ADR 0043), and what the network may do to them (docs/internals/rules.md T10).
/// </summary>
[Trait("Speed", "Slow")]
public sealed class KeptTransactionsTests
{
    private const string Id = "old";

    private readonly RecordBatchBuilder builder = new();

    [Fact]
    public async Task One_identity_and_its_sequences_last_for_many_transactions()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        KeptTransactions connection = Connect(broker);
        ProducerIdentity client = await BeginAsync(connection);
        for (int i = 0; i < 5; i++)
        {
            Assert.Equal(ErrorCode.None, (await connection.RegisterAsync(Id, client, [partition], default)).Code);
            Assert.True((await PublishAsync(broker, partition, client, i, $"{i}")).IsOk);
            Assert.True((await PublishAsync(broker, partition, client, i, $"{i}")).IsOk); // the same again
            Assert.Equal(ErrorCode.None, (await connection.EndAsync(Id, client, isCommit: i != 2, default)).Code);
        }

        Assert.Equal(["0=0", "2=1", "6=3", "8=4"], await broker.ReadAllAsync(partition));
    }

    [Fact]
    public async Task T10_what_comes_late_from_the_transaction_before_does_not_join_the_next()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        KeptTransactions connection = Connect(broker);
        KeptTransactions late = Connect(broker);
        ProducerIdentity client = await BeginAsync(connection);
        await connection.RegisterAsync(Id, client, [partition], default);
        await PublishAsync(broker, partition, client, 0, "aborted");
        await connection.EndAsync(Id, client, isCommit: false, default);

        Assert.Equal(ErrorCode.TransactionEnded, (await PublishAsync(broker, partition, client, 1, "late")).Error.Code); // opens nothing
        await connection.RegisterAsync(Id, client, [partition], default);
        Assert.False((await PublishAsync(broker, partition, client, 0, "late")).IsOk);
        Assert.True((await PublishAsync(broker, partition, client, 1, "next")).IsOk);

        Assert.Equal(ErrorCode.ConcurrentTransactions, (await late.EndAsync(Id, client, isCommit: false, default)).Code);
        Assert.Equal(ErrorCode.None, (await connection.EndAsync(Id, client, isCommit: true, default)).Code);
        Assert.Equal(ErrorCode.None, (await late.EndAsync(Id, client, isCommit: true, default)).Code); // the same once more
        Assert.Equal(["2=next"], await broker.ReadAllAsync(partition));
    }

    [Fact]
    public async Task A_leader_with_outdated_metadata_fences_only_a_replaced_producer()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        KeptTransactions connection = Connect(broker);
        ProducerIdentity client = await BeginAsync(connection);
        await connection.RegisterAsync(Id, client, [partition], default);
        await PublishAsync(broker, partition, client, 0, "a");
        TransactionRegistry outdated = (await broker.Transactions.ListAsync(default)).Value;
        await connection.EndAsync(Id, client, isCommit: true, default);
        await connection.RegisterAsync(Id, client, [partition], default);

        Assert.Equal(ErrorCode.None, (await PublishAsync(broker, partition, client, 1, "b", outdated)).Error.Code);
        await connection.EndAsync(Id, client, isCommit: true, default);

        await BeginAsync(Connect(broker));
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await PublishAsync(broker, partition, client, 2, "c", outdated)).Error.Code);
        Assert.Equal(["0=a", "2=b"], await broker.ReadAllAsync(partition));
    }

    [Fact]
    public async Task Any_connection_continues_and_ends_a_transaction()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        KeptTransactions first = Connect(broker);
        ProducerIdentity client = await BeginAsync(first);
        for (int i = 0; i < 2; i++)
        {
            await first.RegisterAsync(Id, client, [], default);
            Assert.Equal(ErrorCode.None, (await Connect(broker).RegisterAsync(Id, client, [partition], default)).Code);
            await PublishAsync(broker, partition, client, i, $"{i}");
            Assert.Equal(ErrorCode.None, (await Connect(broker).EndAsync(Id, client, isCommit: true, default)).Code);
        }

        // The first request could be a delayed commit of the previous transaction; the retry cannot.
        await Connect(broker).RegisterAsync(Id, client, [partition], default);
        await PublishAsync(broker, partition, client, 2, "2");
        Assert.Equal(ErrorCode.ConcurrentTransactions, (await first.EndAsync(Id, client, isCommit: true, default)).Code);
        Assert.Equal(["0=0", "2=1"], await broker.ReadAllAsync(partition));
        Assert.Equal(ErrorCode.None, (await first.EndAsync(Id, client, isCommit: true, default)).Code);
        Assert.Equal(["0=0", "2=1", "4=2"], await broker.ReadAllAsync(partition));
        Assert.Equal(ErrorCode.TransactionEnded, (await first.EndAsync(Id, client, isCommit: false, default)).Code);
    }

    [Fact]
    public async Task An_abort_by_the_broker_fences_the_producer_until_it_initializes_again()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        KeptTransactions lost = Connect(broker);
        ProducerIdentity client = await BeginAsync(lost);
        await lost.RegisterAsync(Id, client, [partition], default);
        await PublishAsync(broker, partition, client, 0, "a");
        await broker.Transactions.CancelAsync(Id, default);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await lost.EndAsync(Id, client, isCommit: true, default)).Code);

        KeptTransactions fresh = Connect(broker);
        ProducerIdentity exchanged = await BeginAsync(fresh, client);
        await fresh.RegisterAsync(Id, exchanged, [partition], default);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await PublishAsync(broker, partition, client, 1, "late")).Error.Code);
        Assert.True((await PublishAsync(broker, partition, exchanged, 0, "b")).IsOk);
        Assert.Equal(ErrorCode.None, (await fresh.EndAsync(Id, exchanged, isCommit: true, default)).Code);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await lost.RegisterAsync(Id, client, [partition], default)).Code);
        Assert.Equal(["2=b"], await broker.ReadAllAsync(partition));
    }

    private static KeptTransactions Connect(TestBroker broker) => new(broker.Transactions, () => broker.Metadata.Image);

    private static async Task<ProducerIdentity> BeginAsync(KeptTransactions connection, ProducerIdentity? exchanges = null)
    {
        Result<ProducerIdentity> begun = await connection.BeginAsync(new BeginRequest(Id, null, "") { Exchanges = exchanges }, default);
        Assert.True(begun.IsOk, begun.Error.ToString());
        return begun.Value;
    }

    private async Task<PublishReceipt> PublishAsync(
        TestBroker broker,
        TopicPartition partition,
        ProducerIdentity client,
        int sequence,
        string value,
        TransactionRegistry? outdated = null
    )
    {
        Result<ProducerIdentity> open = await KeptTransactions.FindOpenAsync(
            broker.Transactions,
            broker.LocalReplicas,
            outdated ?? (await broker.Transactions.ListAsync(default)).Value,
            new TransactionReference(Id, client),
            partition,
            default
        );
        if (!open.TryGet(out ProducerIdentity transaction, out Error refused))
        {
            return new PublishReceipt(refused, Offset.None, UnixMillis.None, 0, Flushed: false);
        }

        builder.Reset(isTransactional: true);
        builder.TryAppend(new UnixMillis(1), "k"u8, System.Text.Encoding.UTF8.GetBytes(value), int.MaxValue);
        return await broker.Partitions.PublishAsync(
            new PublishRequest(partition, builder.Build(transaction.Id, transaction.Epoch, sequence), Acks.All) { Since = client.Epoch }
        );
    }
}
