using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// Stores a native commit like the commit of a Kafka client, so that an import can copy a group without the Kafka listener.
/// </summary>
internal static class KafkaCommit
{
    public static async ValueTask<Result<V1.GroupsCommitResponse>> RunAsync(
        V1.GroupsCommitRequest request,
        BrokerPorts broker,
        GroupMapping mapping,
        CancellationToken cancellationToken
    )
    {
        if (
            request is not { KafkaSemantics: true, HasMember: false, Transaction: null, Type: not V1.GroupType.Shared, Offsets.Count: > 0 }
            || request.Offsets.Any(static one =>
                one.Offset < 0 || one.TopicId.Length > 0 || one.Metadata.Length > StoredOffset.MaxMetadataLength
            )
        )
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"commit metadata can have {StoredOffset.MaxMetadataLength} characters and requires kafka_semantics, which needs "
                    + "offsets of 0 or more and excludes member, transaction, topic_id and the type shared"
            );
        }

        if (broker.Image.TryGetGroup(request.Group, out GroupImage? group) && group.Members.Count > 0)
        {
            return new Error(ErrorCode.FencedMember, $"group {request.Group} has members, so only they can commit");
        }

        if (
            (group?.Type == GroupType.Shared || broker.Image.Level < FeatureLevel.KafkaGroups)
            && request.Offsets.Any(static one => one.Metadata.Length > 0)
        )
        {
            return new Error(ErrorCode.InvalidArgument, "commit metadata cannot be stored for a shared group or below format level 2");
        }

        StoredOffset[] offsets =
        [
            .. request.Offsets.Select(one => new StoredOffset(
                mapping.Find(one.Topic, one.Partition).OrThrowRpc(),
                new Offset(one.Offset),
                Metadata: one.Metadata
            )),
        ];
        Error error = await broker.Api.Offsets.CommitAsync(new OffsetCommit(request.Group, string.Empty, -1, offsets), cancellationToken);
        return error.Code == ErrorCode.None ? new V1.GroupsCommitResponse() : error;
    }
}
