using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Kafka.Transactions;

/// <remarks>
/// Serves an administrator's <c>abortTransaction</c> (KIP-664). Unlike in Kafka, the transaction is aborted in all of its partitions, so that
/// it stays atomic. Only the coordinator commits.
/// </remarks>
internal sealed partial class WriteTxnMarkersRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken cancellationToken
    )
    {
        KafkaError rejection = await ControllerRequests.BeginAsync(broker, client, AccessActions.Alter, cancellationToken);
        List<WriteTxnMarkersResponse.Marker> markers = [];
        foreach (Marker marker in Markers)
        {
            List<WriteTxnMarkersResponse.Topic> topics = [];
            foreach (Topic topic in marker.Topics)
            {
                List<WriteTxnMarkersResponse.Partition> partitions = [];
                foreach (int index in topic.Partitions.Distinct())
                {
                    KafkaError error = rejection == KafkaError.None ? await AbortAsync(marker, topic.Name, index) : rejection;
                    partitions.Add(new() { Index = index, Error = error });
                }

                topics.Add(new() { Name = topic.Name, Partitions = [.. partitions] });
            }

            markers.Add(new() { Producer = marker.Producer, Topics = [.. topics] });
        }

        new WriteTxnMarkersResponse { Markers = [.. markers] }.Write(to);

        async ValueTask<KafkaError> AbortAsync(Marker marker, string name, int index)
        {
            KafkaError error = names.FindPartition(name, index, out TopicImage? topic);
            if (error != KafkaError.None || marker.IsCommit)
            {
                return error != KafkaError.None ? error : KafkaError.InvalidRequest;
            }

            if (
                !broker.Image.Transactions.TryGet(new ProducerId(marker.Producer), out TransactionImage? transaction)
                || (transaction.State != TransactionState.Empty && !transaction.IsRegistered(new(topic!.Id, new PartitionIndex(index))))
            )
            {
                return KafkaError.InvalidProducerIdMapping;
            }

            error = Check(marker, transaction);
            if (error != KafkaError.None || transaction.State == TransactionState.Empty)
            {
                return error;
            }

            Result<TransactionImage> ended = await broker.Transactions.CancelAsync(transaction.Name, cancellationToken);
            return !ended.IsOk ? ended.Error.Code.ToTransactionError()
                : ended.Value.EndedAs == TransactionEnd.Committed ? KafkaError.InvalidTxnState
                : KafkaError.None;
        }
    }

    /// <summary>Accepts the epochs that DescribeProducers reports for the latest transaction. A retry finds it already aborted.</summary>
    private static KafkaError Check(Marker marker, TransactionImage transaction)
    {
        TransactionId id = new(new ProducerId(marker.Producer), marker.Epoch);
        bool isKept = transaction.KeptAs != KeptIdentity.None && id == transaction.Kept;
        if (transaction.State is TransactionState.Ongoing or TransactionState.Ready)
        {
            return isKept || id == transaction.Current ? KafkaError.None : KafkaError.InvalidProducerEpoch;
        }

        return !isKept && id != transaction.Ended ? KafkaError.InvalidProducerEpoch
            : transaction.EndedAs == TransactionEnd.Committed ? KafkaError.InvalidTxnState
            : KafkaError.None;
    }
}
