using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.PlantedFaults;

/// <summary>Transactions whose end leaves the producer as it was, where their source says so: what comes late is not recognised.</summary>
internal sealed class FaultyTransactions(ITransactionRequests transactions, FaultSource source) : ITransactionRequests
{
    public ValueTask<Result<TransactionImage>> BeginAsync(BeginRequest request, CancellationToken cancellationToken) =>
        transactions.BeginAsync(request, cancellationToken);

    public ValueTask<Result<ProducerIdentity>> EndAsync(
        TransactionReference transaction,
        bool isCommit,
        CancellationToken cancellationToken
    ) => transactions.EndAsync(transaction, isCommit, cancellationToken);

    public ValueTask<Error> RegisterAsync(
        TransactionReference transaction,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    ) => transactions.RegisterAsync(transaction, partitions, cancellationToken);

    public ValueTask<Error> CheckAsync(TransactionReference transaction, CancellationToken cancellationToken) =>
        source.Fault == PlantedFault.KeepEpoch ? default : transactions.CheckAsync(transaction, cancellationToken);

    public ValueTask<Result<TransactionImage?>> HeartbeatAsync(ProducerIdentity producer, CancellationToken cancellationToken) =>
        transactions.HeartbeatAsync(producer, cancellationToken);

    public ValueTask<Result<TransactionImage>> CancelAsync(string transactionalId, CancellationToken cancellationToken) =>
        transactions.CancelAsync(transactionalId, cancellationToken);

    public ValueTask<Result<TransactionRegistry>> ListAsync(CancellationToken cancellationToken) =>
        transactions.ListAsync(cancellationToken);
}
