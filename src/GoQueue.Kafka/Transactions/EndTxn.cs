using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;

namespace GoQueue.Kafka.Transactions;

internal sealed partial class EndTxnRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        KeptTransactions transactions,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.Transaction(TransactionalId, out string id);
        ProducerIdentity identity = new(new ProducerId(Producer), Epoch);
        if (error == KafkaError.None && to.Version >= TransactionProtocolV2.FirstEnd)
        {
            Result<ProducerIdentity> next = await broker.Transactions.EndAsync(
                new TransactionReference(id, identity),
                IsCommit,
                cancellationToken
            );
            error = next.Error.Code.ToTransactionError(knowsProducerFenced: true);
            new EndTxnResponse
            {
                Error = error,
                Next = next.IsOk ? next.Value.Id.Value : -1,
                NextEpoch = next.IsOk ? next.Value.Epoch : (short)-1,
            }.Write(to);
            return;
        }

        error =
            error == KafkaError.None
                ? (await transactions.EndAsync(id, identity, IsCommit, cancellationToken)).Code.ToTransactionError(
                    knowsProducerFenced: to.Version >= 2
                )
                : error;
        new EndTxnResponse { Error = error }.Write(to);
    }
}
