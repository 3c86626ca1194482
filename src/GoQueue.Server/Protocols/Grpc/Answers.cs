using GoQueue.Broker.Forwarding;
using GoQueue.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Unwraps a result, or ends the call with its error by throwing <see cref="CallRejectedException"/>.</summary>
internal static class Answers
{
    public static T OrRefuse<T>(this Result<T> result) => result.TryGet(out T? value, out Error error) ? value : throw Refusal.Of(error);

    /// <summary>Unwraps the result of a partition request. A not-leader error includes a leader hint.</summary>
    public static T OrRefuse<T>(this Result<T> result, IPartitionRoutes routes, TopicPartition partition) =>
        result.TryGet(out T? value, out Error error) ? value : throw Refusal.Of(error, routes, partition);

    /// <summary>Throws if an operation without a result failed.</summary>
    public static void OrRefuse(this Error error)
    {
        if (error.Code != ErrorCode.None)
        {
            throw Refusal.Of(error);
        }
    }
}
