using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// After a deadline the gRPC library sends the end of the call, then resets it with CANCEL because the client may still be sending. Clients that see the
/// reset first drop the end. NO_ERROR is what RFC 9113 section 8.1 has for this case, and they keep it.
/// </summary>
internal sealed class DeadlineReset(IFeatureCollection features, IHttpResetFeature stream) : IHttpResetFeature
{
    private const int NoError = 0;

    public void Reset(int errorCode) =>
        stream.Reset(features.Get<IServerCallContextFeature>() is { ServerCallContext.Status.StatusCode: StatusCode.DeadlineExceeded } ? NoError : errorCode);
}
