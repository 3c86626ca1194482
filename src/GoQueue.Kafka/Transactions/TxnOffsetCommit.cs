using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;

namespace GoQueue.Kafka.Transactions;

internal sealed partial class TxnOffsetCommitRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        string group = string.Empty;
        KafkaError denial = names.Transaction(TransactionalId, out string id);
        denial = denial != KafkaError.None ? denial : names.Group(Group, AccessActions.Consume, out group);

        // The producer can be another user than the member's owner. The member ID grants nothing here, because it is optional.
        CommitBatch batch = new(names, denial);
        foreach (Topic topic in Topics)
        {
            batch.Add(topic.Name, topic.Partitions.Select(static one => (one.Index, one.Offset, one.LeaderEpoch, one.Note)));
        }

        if (batch.Offsets.Count > 0)
        {
            OffsetCommit commit = new(group, MemberId, Generation, batch.Offsets) { InstanceId = InstanceId };
            batch.Outcome = await CommitAsync(commit, broker, id, to.Version >= TransactionProtocolV2.FirstCommit, cancellationToken);
        }

        new TxnOffsetCommitResponse { Topics = [.. Topics.Select(Show)] }.Write(to);

        TxnOffsetCommitResponse.Topic Show(Topic topic, int i) =>
            new()
            {
                Name = topic.Name,
                Partitions =
                [
                    .. topic.Partitions.Select(
                        (one, j) => new TxnOffsetCommitResponse.Partition { Index = one.Index, Error = batch.ErrorAt(i, j) }
                    ),
                ],
            };
    }

    /// <param name="isRaised">The client raises its epoch with every transaction (KIP-890); an older client keeps one identity.</param>
    private async ValueTask<KafkaError> CommitAsync(
        OffsetCommit commit,
        IKafkaBroker broker,
        string id,
        bool isRaised,
        CancellationToken cancellationToken
    )
    {
        TransactionReference named = new(id, new ProducerIdentity(new ProducerId(Producer), Epoch));
        Result<ProducerIdentity> open = isRaised
            ? await OpenAsync(named, broker, cancellationToken)
            : await KeptTransactions.FindOpenAsync(
                broker.Transactions,
                broker.LocalReplicas,
                broker.Image.Transactions,
                named,
                null,
                cancellationToken
            );
        ErrorCode code = (
            open.IsOk ? await broker.Offsets.CommitAsync(commit with { Transaction = open.Value }, cancellationToken) : open.Error
        ).Code;

        return isRaised && code == ErrorCode.TransactionEnded ? KafkaError.InvalidProducerEpoch : code.ToCommitError();
    }

    /// <summary>With KIP-890, an offset commit opens the transaction unless an earlier request has done so.</summary>
    private static async ValueTask<Result<ProducerIdentity>> OpenAsync(
        TransactionReference named,
        IKafkaBroker broker,
        CancellationToken cancellationToken
    )
    {
        Error error =
            KeptTransactions.FindOpen(broker.Image.Transactions, named, null) == named.Producer
                ? default
                : await broker.Transactions.RegisterAsync(named with { Opens = true }, [], cancellationToken);
        return error.Code is ErrorCode.None or ErrorCode.PreconditionFailed ? named.Producer : error;
    }
}
