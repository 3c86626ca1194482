using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Kafka.Transactions;

/// <summary>
/// Transactions of clients that get another epoch with each end (version 2 of them, KIP-890), which is how the broker's own are: what such a client names is the transaction itself, and the leaders of
/// partitions tell the coordinator of them. Older clients keep one identity (<see cref="KeptTransactions"/>).
/// </summary>
internal static class RaisedTransaction
{
    /// <summary>What clients look for.</summary>
    public const short Feature = 2;

    /// <summary>From these versions on a request is one of such a client.</summary>
    public const short FirstProduce = 12;
    public const short FirstEnd = 5;
    public const short FirstCommit = 5;

    /// <summary>What a client exchanges that did not hear how its transaction ended, and with it of its next identity: that one. Whether it still may is for the broker to say.</summary>
    public static async ValueTask<ProducerIdentity> NewestAsync(ITransactionRequests transactions, string id, ProducerIdentity known, CancellationToken gone)
    {
        TransactionId client = new(known.Id, known.Epoch);
        return (await transactions.ListAsync(gone)).TryGet(out TransactionRegistry? all, out _) && all.TryGet(id, out TransactionImage? now) && now.Ended == client && !now.MayExchange(client)
            ? known with { Epoch = (short)(known.Epoch + 1) }
            : known;
    }

    /// <summary>What leads such a client to the end of its transaction, and then on with a new one.</summary>
    public static KafkaError ToRaisedError(this ErrorCode code) => code == ErrorCode.TransactionEnded ? KafkaError.TransactionAbortable : code.ToKafka();
}
