using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Tests.Transactions;

/// <summary>
/// Clients that keep their identity over transactions (ADR 0043), and what the network may do to them (docs/rules.md T10).
/// </summary>
public sealed class KeptTransactionsTests
{
    private const string Id = "old";

    private readonly RecordBatchBuilder builder = new();

    [Fact]
    public async Task One_identity_and_its_sequences_last_for_many_transactions()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        KeptTransactions connection = new(broker.Transactions);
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
        KeptTransactions connection = new(broker.Transactions);
        ProducerIdentity client = await BeginAsync(connection);
        await connection.RegisterAsync(Id, client, [partition], default);
        await PublishAsync(broker, partition, client, 0, "aborted");
        await connection.EndAsync(Id, client, isCommit: false, default);

        Assert.Equal(ErrorCode.TransactionEnded, (await PublishAsync(broker, partition, client, 1, "late")).Error.Code); // opens nothing
        await connection.RegisterAsync(Id, client, [partition], default);
        Assert.False((await PublishAsync(broker, partition, client, 0, "late")).IsOk);
        Assert.True((await PublishAsync(broker, partition, client, 1, "next")).IsOk);

        KeptTransactions late = new(broker.Transactions);
        Assert.Equal(ErrorCode.UnknownProducer, (await late.RegisterAsync(Id, client, [partition], default)).Code);
        Assert.Equal(ErrorCode.None, (await connection.EndAsync(Id, client, isCommit: true, default)).Code);
        Assert.Equal(ErrorCode.None, (await late.EndAsync(Id, client, isCommit: true, default)).Code); // the same once more
        Assert.Equal(["2=next"], await broker.ReadAllAsync(partition));
    }

    /// <summary>Nobody can tell it from a late copy, so it commits nothing; and then nothing else may, either.</summary>
    [Fact]
    public async Task T10_an_end_over_another_connection_aborts_what_is_open()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        KeptTransactions lost = new(broker.Transactions);
        ProducerIdentity client = await BeginAsync(lost);
        await lost.RegisterAsync(Id, client, [partition], default);
        await PublishAsync(broker, partition, client, 0, "a");

        KeptTransactions fresh = new(broker.Transactions);
        Assert.Equal(ErrorCode.UnknownProducer, (await fresh.EndAsync(Id, client, isCommit: true, default)).Code);
        Assert.Equal(ErrorCode.UnknownProducer, (await lost.EndAsync(Id, client, isCommit: true, default)).Code);

        ProducerIdentity exchanged = await BeginAsync(fresh, client);
        await fresh.RegisterAsync(Id, exchanged, [partition], default);
        Assert.False((await PublishAsync(broker, partition, client, 1, "late")).IsOk);
        Assert.True((await PublishAsync(broker, partition, exchanged, 0, "b")).IsOk);
        Assert.Equal(ErrorCode.None, (await fresh.EndAsync(Id, exchanged, isCommit: true, default)).Code);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await lost.RegisterAsync(Id, client, [partition], default)).Code);
        Assert.Equal(["2=b"], await broker.ReadAllAsync(partition));
    }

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
        string value
    )
    {
        Result<ProducerIdentity> open = await KeptTransactions.FindOpenAsync(
            broker.Transactions,
            (await broker.Transactions.ListAsync(default)).Value,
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
