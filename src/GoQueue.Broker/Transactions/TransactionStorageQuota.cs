using GoQueue.Broker.Delivery;
using GoQueue.Broker.Quotas;
using GoQueue.Core;

namespace GoQueue.Broker.Transactions;

/// <summary>Applies the storage quota to transactional batches. Only the transactions in which brokers dead-letter are exempt.</summary>
internal sealed class TransactionStorageQuota(OverQuotaTopics overQuota, TransactionCoordinator coordinator, BrokerEnvironment environment)
{
    /// <summary>
    /// Call this after the transaction is registered. Until then, this node may not know the producer's transactional id.
    /// </summary>
    public Error Check(TopicId topic, ProducerId producer)
    {
        if (overQuota.Check(topic) is not { } exceeded || IsDeadLettering(producer))
        {
            return default;
        }

        environment.Metrics.PublishRejected(exceeded.Code);
        return exceeded;
    }

    private bool IsDeadLettering(ProducerId producer) =>
        coordinator.FindTransactionalId(producer) is { } id
        && id.StartsWith(DeadLetterBatcher.TransactionalIdPrefix, StringComparison.Ordinal);
}
