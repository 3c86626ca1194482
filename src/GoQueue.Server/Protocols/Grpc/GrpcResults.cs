using GoQueue.Broker.Forwarding;
using GoQueue.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Unwraps a result, or ends the call with its error by throwing <see cref="CallRejectedException"/>.</summary>
internal static class GrpcResults
{
    public static T OrThrowRpc<T>(this Result<T> result) =>
        result.TryGet(out T? value, out Error error) ? value : throw GrpcErrors.Of(error);

    /// <summary>Unwraps the result of a partition request. A not-leader error includes a leader hint.</summary>
    public static T OrThrowRpc<T>(this Result<T> result, IPartitionRoutes routes, TopicPartition partition) =>
        result.TryGet(out T? value, out Error error) ? value : throw GrpcErrors.Of(error, routes, partition);

    /// <summary>Throws if an operation without a result failed.</summary>
    public static void OrThrowRpc(this Error error)
    {
        if (error.Code != ErrorCode.None)
        {
            throw GrpcErrors.Of(error);
        }
    }
}
