using GoQueue.Broker.Forwarding;
using GoQueue.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Unwraps a result, or ends the call with its error by throwing <see cref="CallRejectedException"/>.</summary>
internal static class Answers
{
    public static T OrRefuse<T>(this Result<T> result) => result.TryGet(out T? value, out Error error) ? value : throw Refusal.Of(error);

    /// <summary>For a request about a partition: a refusal that says that it is not led here also says where it is.</summary>
    public static T OrRefuse<T>(this Result<T> result, IPartitionRoutes routes, TopicPartition partition) =>
        result.TryGet(out T? value, out Error error) ? value : throw Refusal.Of(error, routes, partition);

    /// <summary>For a request whose only answer is that it is done.</summary>
    public static void OrRefuse(this Error error)
    {
        if (error.Code != ErrorCode.None)
        {
            throw Refusal.Of(error);
        }
    }
}
