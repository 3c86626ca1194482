using GoQueue.Core;
using Grpc.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Ends a call with an expected error: a status with trailers in gRPC, and a problem document in REST.</summary>
internal sealed class CallRejectedException(Error error, Status status, global::Grpc.Core.Metadata trailers)
    : RpcException(status, trailers)
{
    public Error Error => error;
}
