using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Transactions;

internal sealed partial class TxnOffsetCommitRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        KafkaError all = names.Transaction(TransactionalId, out string id);
        all = all != KafkaError.None ? all : names.Group(Group, AccessActions.Consume, out _);
        List<CommittedPosition> positions = [];
        KafkaError[] errors = new KafkaError[Topics.Length];
        for (int i = 0; i < errors.Length; i++)
        {
            errors[i] = names.Find(Topics[i].Name, AccessActions.Consume, out TopicImage? topic);
            positions.AddRange(
                errors[i] == KafkaError.None
                    ? Topics[i]
                        .Partitions.Select(one => new CommittedPosition(
                            new TopicPartition(topic!.Id, new PartitionIndex(one.Index)),
                            new Offset(one.Offset)
                        ))
                    : []
            );
        }

        all =
            all != KafkaError.None || positions.Count == 0
                ? all
                : await CommitAsync(names.ToInternal(Group), positions, broker, id, to.Version >= TransactionProtocolV2.FirstCommit, gone);
        new TxnOffsetCommitResponse
        {
            Topics = [.. Topics.Select((topic, i) => Show(topic, all != KafkaError.None ? all : errors[i]))],
        }.Write(to);
    }

    private static TxnOffsetCommitResponse.Topic Show(Topic topic, KafkaError error) =>
        new()
        {
            Name = topic.Name,
            Partitions = Array.ConvertAll(topic.Partitions, one => new TxnOffsetCommitResponse.Partition
            {
                Index = one.Index,
                Error = error,
            }),
        };

    /// <param name="isRaised">The client raises its epoch with every transaction (KIP-890); an older client keeps one identity.</param>
    private async ValueTask<KafkaError> CommitAsync(
        string group,
        List<CommittedPosition> positions,
        IKafkaBroker broker,
        string id,
        bool isRaised,
        CancellationToken gone
    )
    {
        ProducerIdentity client = new(new ProducerId(Producer), Epoch);
        TransactionReference named = new(id, client);
        Result<ProducerIdentity> open =
            !isRaised ? await KeptTransactions.FindOpenAsync(broker.Transactions, broker.Image.Transactions, named, null, gone)
            : await broker.Transactions.CheckAsync(named, gone) is { Code: not ErrorCode.None } foreign ? foreign
            : (Result<ProducerIdentity>)client;
        if (!open.TryGet(out ProducerIdentity transaction, out Error refused))
        {
            return Tell(refused.Code);
        }

        foreach (
            IGrouping<MemberIdentity?, CommittedPosition> part in positions.GroupBy(position =>
                Committer(broker, group, position.Partition)
            )
        )
        {
            Error error = await broker.Groups.CommitAsync(
                new CommitRequest(group, part.Key, [.. part]) { Transaction = transaction, ConfirmsOwner = true },
                gone
            );
            if (error.Code != ErrorCode.None)
            {
                return Tell(error.Code);
            }
        }

        return KafkaError.None;

        // Some older clients treat a producer identity error as fatal, so they get an error that makes them abort instead.
        KafkaError Tell(ErrorCode code) =>
            code != ErrorCode.TransactionEnded ? code.ToGroupError()
            : !isRaised ? KafkaError.UnknownMemberId
            : KafkaError.TransactionAbortable;
    }

    /// <summary>Returns the committing member, or the partition's owner if the request has no member ID.</summary>
    private MemberIdentity? Committer(IKafkaBroker broker, string group, TopicPartition partition)
    {
        if (MemberId.Length > 0)
        {
            return new MemberIdentity(MemberId, Math.Max(0, Generation));
        }

        return
            broker.Image.TryGetGroup(group, out GroupImage? known)
            && known.TryGetMember(known.OwnerOf(partition).Member, out MemberImage? owner)
            ? new MemberIdentity(owner.Id.ToString(), known.Epoch)
            : null;
    }
}
