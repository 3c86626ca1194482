using GoQueue.Contracts.V1;

namespace GoQueue.Client.Transactions;

/// <summary>The cached next transaction of a transactional id, which lets it begin without a call.</summary>
/// <param name="Transaction">The transaction's identity.</param>
/// <param name="TimeoutMillis">The timeout of the previous transaction.</param>
/// <param name="Ended">When the previous transaction ended, as a timestamp of the client's clock.</param>
/// <param name="Partitions">
/// The partitions that briefly stay registered for the transaction. Empty unless the client announced that it follows immediately.
/// </param>
internal sealed record CachedNextTransaction(
    Transaction Transaction,
    int TimeoutMillis,
    long Ended,
    IReadOnlyCollection<PartitionName> Partitions
);
