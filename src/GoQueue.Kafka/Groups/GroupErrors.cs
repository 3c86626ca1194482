using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>Maps errors of group requests. Transient errors become NOT_COORDINATOR, which all clients retry.</summary>
internal static class GroupErrors
{
    public static KafkaError ToGroupError(this ErrorCode code) =>
        code switch
        {
            ErrorCode.None => KafkaError.None,
            ErrorCode.UnknownGroup or ErrorCode.UnknownMember => KafkaError.UnknownMemberId,
            ErrorCode.InvalidArgument => KafkaError.InvalidSessionTimeout,
            ErrorCode.PermissionDenied or ErrorCode.Unauthenticated => KafkaError.GroupAuthorizationFailed,
            _ => ErrorCodes.IsRetriable(code) || code == ErrorCode.OutcomeUnknown ? KafkaError.NotCoordinator : code.ToKafka(),
        };

    /// <summary>
    /// Returns FENCED_INSTANCE_ID instead of an eviction error if another member now has the instance ID (KIP-345). A client that is only
    /// evicted would join again and replace its successor.
    /// </summary>
    public static KafkaError OrFencedInstance(this KafkaError error, MetadataImage image, string group, string member, string? instance) =>
        error is KafkaError.UnknownMemberId or KafkaError.IllegalGeneration
        && member.Length > 0
        && instance is not null
        && image.TryGetGroup(group, out GroupImage? known)
        && known.TryGetInstance(instance, out _)
        && !known.FindMember(member).IsOk
            ? KafkaError.FencedInstanceId
            : error;

    /// <summary>Maps the errors of plain and transactional offset commits.</summary>
    public static KafkaError ToCommitError(this ErrorCode code) =>
        code switch
        {
            ErrorCode.UnknownGroup => KafkaError.IllegalGeneration,
            ErrorCode.PreconditionFailed => KafkaError.RebalanceInProgress,
            ErrorCode.MessageTooLarge or ErrorCode.QuotaExceeded => KafkaError.InvalidCommitOffsetSize,
            ErrorCode.InvalidArgument => KafkaError.InvalidRequest,
            _ => code.ToGroupError(),
        };

    /// <summary>Maps the errors of a member's request. An evicted member must join as a new member.</summary>
    public static KafkaError ToMemberError(this ErrorCode code) =>
        code == ErrorCode.FencedMember ? KafkaError.UnknownMemberId : code.ToGroupError();
}
