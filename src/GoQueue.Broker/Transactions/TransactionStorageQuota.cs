using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>Applies the storage quota to transactional batches. Only the transactions in which brokers dead-letter are exempt.</summary>
internal sealed class TransactionStorageQuota(OverQuotaTopics overQuota, TransactionCoordinator coordinator)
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

        return exceeded;
    }

    /// <summary>Returns whether a registered transaction is one in which a broker dead-letters or redrives messages.</summary>
    public bool IsInternal(ProducerId producer) => coordinator.FindTransactionalId(producer) is { } id && TransactionName.IsInternal(id);

    private bool IsDeadLettering(ProducerId producer) =>
        coordinator.FindTransactionalId(producer) is { } id && id.StartsWith(TransactionName.DeadLettersPrefix, StringComparison.Ordinal);
}
