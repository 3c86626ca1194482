using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Resets a call with NO_ERROR after its deadline, as RFC 9113 section 8.1 specifies. The gRPC library sends the trailers and then resets
/// with CANCEL, because the client may still be sending. Clients that see CANCEL first discard the trailers.
/// </summary>
internal sealed class DeadlineReset(IFeatureCollection features, IHttpResetFeature stream) : IHttpResetFeature
{
    private const int NoError = 0;

    public void Reset(int errorCode) =>
        stream.Reset(
            features.Get<IServerCallContextFeature>() is { ServerCallContext.Status.StatusCode: StatusCode.DeadlineExceeded }
                ? NoError
                : errorCode
        );
}
