using GoQueue.Core;

namespace GoQueue.Broker.Transactions;

/// <summary>The deliveries whose settlements wait for the outcome of a transaction.</summary>
internal interface ITransactionalDeliveries
{
    /// <summary>Applies the outcome of a finished transaction that affected the group in this partition.</summary>
    Task DecideAsync(TopicPartition partition, GroupId group);
}
