using System.Buffers;
using System.IO.Pipelines;
using GoQueue.Server.Configuration;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Server.Protocols.Connections;

/// <summary>
/// Holds a caller to the bytes with which its protocol begins, within the header time-out. Kestrel alone would wait for them as long as for an idle connection.
/// </summary>
/// <param name="preface">How every caller of this protocol begins.</param>
/// <param name="otherwise">For callers that begin otherwise, under the same time-out.</param>
internal sealed class PrefaceWatch(byte[] preface, HttpOptions http, TimeProvider time, Func<ConnectionContext, ConnectionDelegate, Task> otherwise)
{
    /// <summary>The HTTP/2 client preface (RFC 9113 section 3.4).</summary>
    public static byte[] Http2 => [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8];

    /// <summary>A record with a handshake, of any version of TLS (RFC 8446 section 5.1).</summary>
    public static byte[] Tls => [22, 3];

    /// <summary>A connection handler that goes on to the next once there is a preface, or once there cannot be one: that gets its answer, and until the time is over.</summary>
    public async Task WatchAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        bool hasBegun;
        await using (ITimer timer = time.CreateTimer(
            static connection => ((ConnectionContext)connection!).Abort(new ConnectionAbortedException(
                "the client did not send the HTTP/2 preface within http.header-timeout")),
            connection,
            http.HeaderTimeout,
            Timeout.InfiniteTimeSpan))
        {
            hasBegun = await ReadsPrefaceAsync(connection.Transport.Input);
            if (!hasBegun)
            {
                await otherwise(connection, next); // says what is wrong, under the same timer
            }
        }

        if (hasBegun)
        {
            await next(connection);
        }
    }

    /// <summary>Looks at the first bytes without taking them. False as soon as they are no preface, or end.</summary>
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
                return false; // reads of the next handler fail the same way, and it knows what to do then
            }

            bool isBegun = Begins(read.Buffer);
            if (!isBegun || read.IsCompleted || read.IsCanceled || read.Buffer.Length >= preface.Length)
            {
                input.AdvanceTo(read.Buffer.Start); // nothing examined: the next read answers with the same bytes at once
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
