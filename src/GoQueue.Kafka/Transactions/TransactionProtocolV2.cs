using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Kafka.Transactions;

/// <summary>
/// Supports transaction protocol version 2 (KIP-890), which bumps the producer epoch after every transaction, like the broker's native
/// protocol. The producer ID and epoch identify the transaction, and leaders register their partitions with the coordinator. Older clients
/// keep one epoch (<see cref="KeptTransactions"/>).
/// </summary>
internal static class TransactionProtocolV2
{
    /// <summary>The <c>transaction.version</c> feature level that clients check.</summary>
    public const short Feature = 2;

    /// <summary>The first request versions that imply transaction protocol version 2.</summary>
    public const short FirstProduce = 12;
    public const short FirstEnd = 5;
    public const short FirstCommit = 5;

    /// <summary>
    /// Returns the identity to re-initialize. If the client missed the EndTxn response, this is the bumped epoch that the response
    /// contained. The broker still decides whether to accept it.
    /// </summary>
    public static async ValueTask<ProducerIdentity> NewestAsync(
        ITransactionRequests transactions,
        string id,
        ProducerIdentity known,
        CancellationToken cancellationToken
    )
    {
        TransactionId client = new(known.Id, known.Epoch);
        return
            (await transactions.ListAsync(cancellationToken)).TryGet(out TransactionRegistry? all, out _)
            && all.TryGet(id, out TransactionImage? now)
            && now.Ended == client
            && !now.MayExchange(client)
            ? known with
            {
                Epoch = (short)(known.Epoch + 1),
            }
            : known;
    }

    /// <summary>Maps the error of a write. In version 2, an ended transaction has an old epoch.</summary>
    public static KafkaError ToV2Error(this ErrorCode code) =>
        code == ErrorCode.TransactionEnded ? KafkaError.InvalidProducerEpoch : code.ToKafka();
}
