using System.Buffers;
using System.IO.Pipelines;
using GoQueue.Server.Configuration;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>Requires a client to send its protocol preface within the header timeout. Kestrel alone would apply the idle timeout.</summary>
/// <param name="preface">The first bytes that the protocol requires.</param>
/// <param name="otherwise">Handles clients that send other bytes, under the same timeout.</param>
internal sealed class PrefaceWatch(
    byte[] preface,
    HttpOptions http,
    TimeProvider time,
    Func<ConnectionContext, ConnectionDelegate, Task> otherwise
)
{
    /// <summary>The HTTP/2 client preface (RFC 9113 section 3.4).</summary>
    public static byte[] Http2 => [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8];

    /// <summary>The start of a handshake record in any TLS version (RFC 8446 section 5.1).</summary>
    public static byte[] Tls => [22, 3];

    /// <summary>
    /// Connection middleware that calls the next handler once the preface arrives. On a mismatch, it runs the fallback handler within the
    /// remaining timeout.
    /// </summary>
    public async Task WatchAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        bool hasBegun;
        await using (
            ITimer timer = time.CreateTimer(
                static connection =>
                    ((ConnectionContext)connection!).Abort(
                        new ConnectionAbortedException("the client did not send the HTTP/2 preface within http.header-timeout")
                    ),
                connection,
                http.HeaderTimeout,
                Timeout.InfiniteTimeSpan
            )
        )
        {
            hasBegun = await ReadsPrefaceAsync(connection.Transport.Input);
            if (!hasBegun)
            {
                await otherwise(connection, next); // reports the error, under the same timer
            }
        }

        if (hasBegun)
        {
            await next(connection);
        }
    }

    /// <summary>Peeks at the first bytes. Returns false on a mismatch or at the end of input.</summary>
    private async Task<bool> ReadsPrefaceAsync(PipeReader input)
    {
        while (true)
        {
            ReadResult read;
            try
            {
                read = await input.ReadAsync();
            }
            catch (Exception gone) when (gone is ConnectionAbortedException or ConnectionResetException or OperationCanceledException)
            {
                return false; // the next handler sees and handles the same failure
            }

            bool isBegun = Begins(read.Buffer);
            if (!isBegun || read.IsCompleted || read.IsCanceled || read.Buffer.Length >= preface.Length)
            {
                input.AdvanceTo(read.Buffer.Start); // unexamined, so the next read returns these bytes immediately
                return isBegun && read.Buffer.Length >= preface.Length;
            }

            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    private bool Begins(ReadOnlySequence<byte> bytes)
    {
        int length = (int)Math.Min(bytes.Length, preface.Length);
        Span<byte> first = stackalloc byte[length];
        bytes.Slice(0, length).CopyTo(first);
        return preface.AsSpan().StartsWith(first);
    }
}
