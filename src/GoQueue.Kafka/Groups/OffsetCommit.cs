using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

internal sealed partial class OffsetCommitRequest
{
    /// <summary>The first version with the error codes of the consumer protocol (KIP-848).</summary>
    private const short FirstWithMemberEpoch = 9;

    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        IKafkaClient client,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        KafkaError denial = names.Group(Group, AccessActions.Consume, out string group);
        denial = denial == KafkaError.None ? await names.AuthorizeMemberAsync(group, MemberId, MemberUse.Act, cancellationToken) : denial;
        CommitBatch batch = new(names, denial);
        foreach (Topic topic in Topics)
        {
            batch.Add(topic.Name, topic.Partitions.Select(static one => (one.Index, one.Offset, one.LeaderEpoch, one.Note)));
        }

        if (batch.Offsets.Count > 0)
        {
            OffsetCommit commit = new(group, MemberId, Generation, batch.Offsets)
            {
                InstanceId = InstanceId,
                MayReset = () => names.Group(Group, AccessActions.Alter, out _) == KafkaError.None,
            };
            batch.Outcome = (await broker.Offsets.CommitAsync(commit, cancellationToken)).Code switch
            {
                ErrorCode.UnknownGroup when to.Version >= FirstWithMemberEpoch => KafkaError.GroupIdNotFound,
                ErrorCode.FencedMember when to.Version >= FirstWithMemberEpoch && UsesConsumerProtocol(broker, group) =>
                    KafkaError.StaleMemberEpoch,
                var code => code.ToCommitError(),
            };
        }

        new OffsetCommitResponse { Topics = [.. Topics.Select(Show)] }.Write(to);
        if (Generation < 0)
        {
            // Kafka's tools reset offsets with such a commit. Consumers that assign their partitions send the same request, frequently.
            client.AuditFrequent(nameof(ApiKey.OffsetCommit), $"group {group}", AuditResult.Of(this, to));
        }

        OffsetCommitResponse.Topic Show(Topic topic, int i) =>
            new()
            {
                Name = topic.Name,
                Partitions =
                [
                    .. topic.Partitions.Select(
                        (one, j) => new OffsetCommitResponse.Partition { Index = one.Index, Error = batch.ErrorAt(i, j) }
                    ),
                ],
            };
    }

    private bool UsesConsumerProtocol(IKafkaBroker broker, string group) =>
        broker.Image.TryGetGroup(group, out GroupImage? known)
        && known.FindMember(MemberId) is { IsOk: true } member
        && member.Value.Profile is { JoinsRounds: false };
}
