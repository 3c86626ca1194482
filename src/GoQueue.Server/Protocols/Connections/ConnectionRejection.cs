using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Sends an error in the client's protocol before closing a connection that has not sent a request, so that the client sees the reason.
/// </summary>
internal static class ConnectionRejection
{
    private const byte SettingsFrame = 4;
    private const byte GoAwayFrame = 7;
    private const int EnhanceYourCalm = 11;

    /// <summary>Rejects a connection that exceeds a connection limit.</summary>
    public static async Task RejectAsync(ConnectionContext connection, string reason)
    {
        if (connection.Features.Get<ListenerMark>()?.Kind == ListenerKind.Kafka)
        {
            return; // a Kafka response requires a request
        }

        bool isHttp2 = connection.Features.Get<ITlsApplicationProtocolFeature>() is { ApplicationProtocol.IsEmpty: false } chosen
            ? chosen.ApplicationProtocol.Span.SequenceEqual("h2"u8)
            : connection.Features.Get<ListenerMark>()?.Kind == ListenerKind.Grpc;
        await connection.Transport.Output.WriteAsync(
            isHttp2 ? GoAway(reason) : EncodeHttpResponse("503 Service Unavailable", "Retry-After: 1\r\n", ErrorCode.Overloaded, reason)
        );
    }

    /// <summary>Responds to a TLS handshake on a plaintext listener, so that the client fails immediately instead of timing out.</summary>
    public static async Task RejectTlsAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (await BeginsWithHandshakeAsync(connection.Transport.Input))
        {
            await connection.Transport.Output.WriteAsync(
                EncodeHttpResponse(
                    "400 Bad Request",
                    string.Empty,
                    ErrorCode.MalformedRequest,
                    "this port does not use TLS: use http:// instead of https://"
                )
            );
            return;
        }

        await next(connection);
    }

    private static async Task<bool> BeginsWithHandshakeAsync(PipeReader input)
    {
        try
        {
            ReadResult read = await input.ReadAsync();
            bool isHandshake =
                read.Buffer.Length >= PrefaceWatch.Tls.Length
                && read.Buffer.Slice(0, PrefaceWatch.Tls.Length).ToArray().AsSpan().SequenceEqual(PrefaceWatch.Tls);
            // Unread bytes would turn the close into a reset, which could discard the response.
            input.AdvanceTo(isHandshake ? read.Buffer.End : read.Buffer.Start);
            return isHandshake;
        }
        catch (Exception gone) when (gone is ConnectionAbortedException or ConnectionResetException or OperationCanceledException)
        {
            return false; // the next handler sees and handles the same failure
        }
    }

    private static byte[] EncodeHttpResponse(string status, string headers, ErrorCode code, string reason)
    {
        string body =
            $$"""{"title":"{{reason}}","status":{{status[..3]}},"code":"{{ErrorCodes.Name(code)}}","retriable":{{(ErrorCodes.IsRetriable(code) ? "true" : "false")}}}""";
        return Encoding.ASCII.GetBytes(
            $"HTTP/1.1 {status}\r\nConnection: close\r\n{headers}Content-Type: application/problem+json\r\nContent-Length: {body.Length}\r\n\r\n{body}"
        );
    }

    /// <summary>Builds the server's initial empty SETTINGS frame, followed by GOAWAY (RFC 9113, 6.5 and 6.8).</summary>
    private static byte[] GoAway(string cause)
    {
        const int HeaderBytes = 9;
        byte[] reason = Encoding.ASCII.GetBytes(cause);
        byte[] frames = new byte[HeaderBytes + HeaderBytes + 8 + reason.Length];
        frames[3] = SettingsFrame;
        Span<byte> last = frames.AsSpan(HeaderBytes);
        BinaryPrimitives.WriteUInt16BigEndian(last[1..], (ushort)(8 + reason.Length));
        last[3] = GoAwayFrame;
        BinaryPrimitives.WriteInt32BigEndian(last[(HeaderBytes + 4)..], EnhanceYourCalm);
        reason.CopyTo(last[(HeaderBytes + 8)..]);
        return frames;
    }
}
