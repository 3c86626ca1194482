using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using GoQueue.Server.Configuration;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Limits how long a call waits for its client to read. On timeout the call is reset, because the client would not read a status either.
/// </summary>
internal sealed class WriteTimeout(HttpContext http, GrpcLimits limits, CallWatchdog watchdog)
{
    private const int Http2Cancel = 8; // the HTTP/2 error code CANCEL

    private Watch? watch;

    /// <summary>Sends what was written.</summary>
    /// <exception cref="RpcException">The client disconnected or read nothing within the timeout.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask FlushAsync()
    {
        try
        {
            ValueTask<FlushResult> flush = http.Response.BodyWriter.FlushAsync();
            Begin(flush.IsCompleted);
            End((await flush).IsCompleted);
        }
        catch (Exception gone) when (Transport.IsFailure(gone))
        {
            End(isGone: true);
        }
    }

    /// <summary>Ends the response.</summary>
    /// <exception cref="RpcException">The client disconnected or read nothing within the timeout.</exception>
    public async Task CompleteAsync()
    {
        try
        {
            Task completed = http.Response.CompleteAsync();
            Begin(completed.IsCompleted);
            await completed;
            End(isGone: false);
        }
        catch (Exception gone) when (Transport.IsFailure(gone))
        {
            End(isGone: true);
        }
    }

    private void Begin(bool isTaken)
    {
        if (!isTaken)
        {
            watch ??= new Watch(watchdog, () => http.Features.Get<IHttpResetFeature>()?.Reset(Http2Cancel));
            watch.Arm(limits.WriteTimeout);
        }
    }

    private void End(bool isGone)
    {
        watch?.Disarm();
        if (isGone || watch is { HasFired: true })
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "the client disconnected or stopped reading"));
        }
    }
}
