using GoQueue.Core;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads;

/// <summary>How an operation was sent, which determines what an error implies.</summary>
internal enum RequestChannel
{
    /// <summary>
    /// A send by the library's idempotent producer. It retries internally, so the last error does not rule out an earlier success.
    /// </summary>
    Producer,

    /// <summary>One attempt to store a message over REST.</summary>
    RestPublish,

    /// <summary>One attempt to change metadata over REST.</summary>
    RestAdmin,

    /// <summary>One attempt of a group's consumer to settle, commit, or change its membership over REST.</summary>
    Group,

    /// <summary>A read: it changes nothing, so what failed certainly did not happen.</summary>
    Read,
}

/// <summary>
/// Classifies error codes as <c>fail</c> (definitely no effect, now or later) or <c>info</c> (unknown outcome). Unlisted codes are
/// <c>info</c>: treating an unknown outcome as a failure causes false alarms, and treating it as a success hides bugs.
/// </summary>
internal static class Outcomes
{
    /// <summary>Codes that guarantee that a publish attempt wrote nothing and never will.</summary>
    private static readonly HashSet<ErrorCode> RefusedPublish =
    [
        ErrorCode.InvalidArgument,
        ErrorCode.InvalidTopicName,
        ErrorCode.UnknownTopic,
        ErrorCode.UnknownPartition,
        ErrorCode.MessageTooLarge,
        ErrorCode.CorruptBatch,
        ErrorCode.UnsupportedBatchVersion,
        ErrorCode.UnsupportedCompression,
        ErrorCode.DecompressionTooLarge,
        ErrorCode.MalformedRequest,
        ErrorCode.OutOfOrderSequence,
        ErrorCode.InvalidProducerEpoch,
        ErrorCode.UnknownProducer,
        ErrorCode.Overloaded,
        ErrorCode.NotLeader,
        ErrorCode.DiskFull,
        ErrorCode.NotEnoughReplicas,
        ErrorCode.FencedLeaderEpoch,
        ErrorCode.UnknownLeaderEpoch,
        ErrorCode.AlreadyDelivered,
    ];

    /// <summary>Codes that guarantee that a metadata change was rejected against the latest state.</summary>
    private static readonly HashSet<ErrorCode> RefusedChange =
    [
        ErrorCode.InvalidArgument,
        ErrorCode.InvalidTopicName,
        ErrorCode.UnknownTopic,
        ErrorCode.TopicAlreadyExists,
        ErrorCode.UnknownPartition,
        ErrorCode.InvalidPartitionCount,
        ErrorCode.InvalidConfiguration,
        ErrorCode.InvalidReplicationFactor,
        ErrorCode.MalformedRequest,
        ErrorCode.PreconditionFailed,
        ErrorCode.UnknownNode,
        ErrorCode.Overloaded,
    ];

    /// <summary>
    /// Codes that guarantee that the group and its offsets are unchanged. Log errors from the partition leader are excluded, because the
    /// write may have happened.
    /// </summary>
    private static readonly HashSet<ErrorCode> RefusedConsumer =
    [
        ErrorCode.InvalidArgument,
        ErrorCode.InvalidGroupName,
        ErrorCode.MalformedRequest,
        ErrorCode.UnknownGroup,
        ErrorCode.GroupTypeMismatch,
        ErrorCode.DuplicateInstance,
        ErrorCode.UnknownMember,
        ErrorCode.FencedMember,
        ErrorCode.UnknownReceipt,
        ErrorCode.LeaseExpired,
        ErrorCode.OffsetOutOfRange,
        ErrorCode.UnknownTopic,
    ];

    /// <summary>Codes that a producer of the client library gives without having sent anything.</summary>
    private static readonly HashSet<ErrorCode> NeverSent =
    [
        ErrorCode.InvalidArgument,
        ErrorCode.InvalidTopicName,
        ErrorCode.MessageTooLarge,
    ];

    public static EventType Of(RequestChannel api, ErrorCode code) =>
        api switch
        {
            RequestChannel.Read => EventType.Fail,
            RequestChannel.RestPublish => RefusedPublish.Contains(code) ? EventType.Fail : EventType.Info,
            RequestChannel.Group => RefusedConsumer.Contains(code) ? EventType.Fail : EventType.Info,
            RequestChannel.RestAdmin => RefusedChange.Contains(code) ? EventType.Fail : EventType.Info,
            _ => NeverSent.Contains(code) ? EventType.Fail : EventType.Info,
        };

    /// <summary>Classifies a REST response. A request that never connected had no effect.</summary>
    public static EventType Of(RequestChannel api, NodeRestResponse response) =>
        response.IsUnsent ? EventType.Fail : Of(api, response.Code);

    /// <summary>Classifies a REST error code name. For a write, an unrecognized name means an unknown outcome.</summary>
    public static EventType Of(RequestChannel api, string code) =>
        CodeOf(code) is { } known ? Of(api, known)
        : api == RequestChannel.Read ? EventType.Fail
        : EventType.Info;

    private static ErrorCode? CodeOf(string name)
    {
        foreach (ErrorCode code in Enum.GetValues<ErrorCode>())
        {
            if (string.Equals(ErrorCodes.Name(code), name, StringComparison.Ordinal))
            {
                return code;
            }
        }

        return null;
    }
}
