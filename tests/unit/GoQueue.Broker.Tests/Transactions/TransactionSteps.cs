using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Transactions;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Transactions;

/// <summary>What a client of transactions does, on one broker.</summary>
internal static class TransactionSteps
{
    public static async Task<TransactionReference> BeginAsync(TestBroker broker, string id, TimeSpan? timeout = null)
    {
        Result<TransactionImage> begun = await broker.Transactions.BeginAsync(new BeginRequest(id, timeout, "10.0.0.7"), default);
        Assert.True(begun.IsOk, begun.Error.ToString());
        return new TransactionReference(id, new ProducerIdentity(begun.Value.Current.Producer, begun.Value.Current.Epoch));
    }

    public static async Task<TopicPartition[]> TopicsAsync(TestBroker broker, int count)
    {
        TopicPartition[] partitions = new TopicPartition[count];
        for (int i = 0; i < count; i++)
        {
            partitions[i] = await broker.CreateAsync($"topic{i}");
        }

        return partitions;
    }

    /// <summary>Without a sequence, as scripts do.</summary>
    public static async Task<PublishReceipt> PublishAsync(
        TestBroker broker,
        TopicPartition partition,
        ProducerIdentity transaction,
        params string[] values
    )
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: true);
        foreach (string value in values)
        {
            Assert.True(builder.TryAppend(Batches.Time, "k"u8, System.Text.Encoding.UTF8.GetBytes(value), int.MaxValue));
        }

        return await broker.PublishAsync(partition, builder.Build(transaction.Id, transaction.Epoch, -1));
    }
}
