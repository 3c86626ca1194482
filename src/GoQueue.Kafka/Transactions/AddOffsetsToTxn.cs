using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Transactions;

/// <remarks>
/// Committed offsets are stored in the partitions they refer to, and those partitions register with the transaction themselves.
/// </remarks>
internal sealed partial class AddOffsetsToTxnRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        ClientNames names,
        KeptTransactions transactions,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.Transaction(TransactionalId, out string id);
        error = error == KafkaError.None ? names.Group(Group, AccessActions.Consume, out _) : error;
        error =
            error == KafkaError.None
                ? (
                    await transactions.RegisterAsync(id, new ProducerIdentity(new ProducerId(Producer), Epoch), [], cancellationToken)
                ).Code.ToTransactionError(knowsProducerFenced: to.Version >= 2)
                : error;
        new AddOffsetsToTxnResponse { Error = error }.Write(to);
    }
}
