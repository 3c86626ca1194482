using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

internal sealed partial class OffsetCommitRequest
{
    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken gone)
    {
        KafkaError all = names.Group(Group, AccessActions.Consume, out string group);
        KafkaError[] errors = new KafkaError[Topics.Length];
        List<CommittedPosition> positions = [];
        for (int i = 0; i < errors.Length; i++)
        {
            errors[i] = names.Find(Topics[i].Name, AccessActions.Consume, out TopicImage? topic);
            if (errors[i] == KafkaError.None)
            {
                positions.AddRange(
                    Topics[i]
                        .Partitions.Select(one => new CommittedPosition(
                            new TopicPartition(topic!.Id, new PartitionIndex(one.Index)),
                            new Offset(one.Offset)
                        ))
                );
            }
        }

        if (all == KafkaError.None && positions.Count > 0)
        {
            all = await CommitAsync(group, positions, broker, names, gone);
        }

        new OffsetCommitResponse { Topics = [.. Topics.Select((topic, i) => Show(topic, all != KafkaError.None ? all : errors[i]))] }.Write(
            to
        );
    }

    private static OffsetCommitResponse.Topic Show(Topic topic, KafkaError error) =>
        new()
        {
            Name = topic.Name,
            Partitions = Array.ConvertAll(topic.Partitions, one => new OffsetCommitResponse.Partition { Index = one.Index, Error = error }),
        };

    private async ValueTask<KafkaError> CommitAsync(
        string group,
        List<CommittedPosition> positions,
        IKafkaBroker broker,
        ClientNames names,
        CancellationToken gone
    )
    {
        IGroupRequests groups = broker.Groups;
        if (MemberId.Length > 0)
        {
            return (
                await groups.CommitAsync(new CommitRequest(group, new MemberIdentity(MemberId, Math.Max(0, Generation)), positions), gone)
            ).Code.ToGroupError();
        }

        // Commits only move forward. A lower offset from a non-member is an offset reset and requires the permission to reset.
        List<CommittedPosition> forward = [.. positions];
        if (
            (await groups.PositionsAsync(group, [.. positions.Select(static one => one.Partition)], gone)).TryGet(
                out IReadOnlyList<CommittedPosition>? now,
                out _
            )
        )
        {
            for (int i = positions.Count - 1; i >= 0; i--)
            {
                if (positions[i].Next >= now[i].Next)
                {
                    continue;
                }

                KafkaError rejection = names.Group(Group, AccessActions.Alter, out _);
                if (rejection != KafkaError.None)
                {
                    return rejection;
                }

                ResetOffsetsRequest reset = new(
                    group,
                    names.ToInternal(positions[i].Partition.Topic),
                    new ResetTarget.ToOffset(positions[i].Next),
                    IsDryRun: false
                )
                {
                    Partition = positions[i].Partition.Partition,
                };
                if ((await groups.ResetOffsetsAsync(reset, gone)).Error is { Code: not ErrorCode.None } failed)
                {
                    return failed.Code == ErrorCode.GroupNotEmpty ? KafkaError.UnknownMemberId : failed.Code.ToGroupError();
                }

                forward.RemoveAt(i);
            }
        }

        return forward.Count == 0
            ? KafkaError.None
            : (await groups.CommitAsync(new CommitRequest(group, null, forward), gone)).Code switch
            {
                ErrorCode.FencedMember => KafkaError.UnknownMemberId, // the group has members, and the caller is not one of them
                var code => code.ToGroupError(),
            };
    }
}
