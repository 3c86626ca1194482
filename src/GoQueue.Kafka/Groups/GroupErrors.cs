using GoQueue.Core;
using GoQueue.Kafka.Protocol;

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
            _ => ErrorCodes.IsRetriable(code) ? KafkaError.NotCoordinator : code.ToKafka(),
        };
}
