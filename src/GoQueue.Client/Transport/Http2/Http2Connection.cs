using System.Buffers.Binary;
using System.Net.Sockets;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// A minimal HTTP/2 connection for the publish and subscribe streams, without priorities, server push or an HPACK dynamic table. A single
/// receive loop dispatches data in place and never waits for a reader.
/// </summary>
/// <remarks>Files: this one has streams and sending; <c>.Receiving</c>, the loop and frame handling; <c>.Watching</c>, timers.</remarks>
internal sealed partial class Http2Connection : IDisposable
{
    /// <summary>
    /// The stream flow-control window. A smaller one stalls a fast reader on window updates (docs/internals/rules.md, performance rule 9).
    /// </summary>
    public const int CallWindowBytes = 4 << 20;

    /// <summary>The connection flow-control window. It is replenished on receipt, so the stream windows are the effective limit.</summary>
    private const int ConnectionWindowBytes = 64 << 20;

    /// <summary>The initial stream and connection window (RFC 9113, 6.9.2).</summary>
    private const int InitialWindowBytes = 65_535;

    /// <summary>The maximum size of one send, which bounds the number of buffers per system call.</summary>
    private const int MaxSendBytes = 1 << 20;

    private static readonly byte[] Preface =
    [
        .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8,
        .. Frame(
            FrameType.Settings,
            0,
            [
                .. Setting(1, 0),
                .. Setting(2, 0),
                .. Setting(4, CallWindowBytes),
                .. Setting(5, FrameReader.MaxFrameBytes),
                .. Setting(6, FrameReader.MaxControlBytes),
            ]
        ),
        .. Frame(FrameType.WindowUpdate, 0, Number(ConnectionWindowBytes - InitialWindowBytes)),
    ];

    private readonly Stream stream;
    private readonly FrameOutput output;
    private readonly Action misunderstood;
    private readonly Lock gate = new();
    private readonly Dictionary<int, Http2Call> calls = [];
    private readonly TaskCompletionSource greeted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int lastCall = -1;
    private long sendWindow = InitialWindowBytes;
    private long callSendWindow = InitialWindowBytes;
    private int maxFrameBytes = 16 << 10;
    private long maxCalls = 100; // until the server's SETTINGS arrive
    private bool isLeaving;
    private volatile Exception? failure;

    /// <param name="stream">The connection; this object owns it.</param>
    /// <param name="socket">The underlying socket; null with TLS.</param>
    /// <param name="time">The clock for pings.</param>
    /// <param name="misunderstood">Invoked when the server violates the protocol.</param>
    /// <param name="keepAlive">Null for the default.</param>
    public Http2Connection(Stream stream, Socket? socket, TimeProvider time, Action misunderstood, KeepAlive? keepAlive = null)
    {
        this.keepAlive = keepAlive ?? KeepAlive.Default;
        this.stream = stream;
        this.misunderstood = misunderstood;
        this.time = time;
        output = new FrameOutput(stream, socket);
        reader = new FrameReader(this);
        lastReceived = time.GetTimestamp();
        watch = time.CreateTimer(
            static state => ((Http2Connection)state!).Watch(),
            this,
            this.keepAlive.CheckInterval,
            this.keepAlive.CheckInterval
        );
    }

    /// <summary>The reason the connection closed, or null while it is open.</summary>
    public Exception? Failure => failure;

    /// <summary>Sends the connection preface and waits for the server's SETTINGS.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await stream.WriteAsync(Preface, cancellationToken).ConfigureAwait(false);
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
        _ = ReceiveAsync(); // never throws, and ends with the connection
        await greeted.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Begins a call: its headers leave with the first data, or with <see cref="Flush"/>. False when this connection takes no more.
    /// </summary>
    public bool TryBegin(Http2Call call, ReadOnlySpan<byte> head)
    {
        lock (gate)
        {
            if (failure is not null || isLeaving || calls.Count >= maxCalls || lastCall >= int.MaxValue - 2)
            {
                return false;
            }

            lastCall += 2;
            call.Id = lastCall;
            call.SendWindow = callSendWindow;
            calls.Add(lastCall, call);
            for (int at = 0; at == 0 || at < head.Length; at += maxFrameBytes)
            {
                ReadOnlySpan<byte> part = head[at..Math.Min(head.Length, at + maxFrameBytes)];
                FrameFlags flags = at + part.Length == head.Length ? FrameFlags.EndOfHeaders : FrameFlags.None;
                // queued under the lock, so that streams open in ID order
                output.Enqueue(Frame(at == 0 ? FrameType.Headers : FrameType.Continuation, lastCall, part, flags));
            }
        }

        return true;
    }

    /// <summary>Sends the queued frames.</summary>
    public void Flush() => output.Flush();

    /// <summary>
    /// Reserves up to the wanted amount of send window. Returns 0 if none is left; the call is woken when the window grows.
    /// </summary>
    public int TakeWindow(Http2Call call, int wanted)
    {
        lock (gate)
        {
            int count = (int)Math.Max(0, Math.Min(Math.Min(wanted, MaxSendBytes), Math.Min(call.SendWindow, sendWindow)));
            call.SendWindow -= count;
            sendWindow -= count;
            return count;
        }
    }

    /// <summary>Sends data for which send window has been reserved.</summary>
    public ValueTask SendAsync(Http2Call call, ReadOnlyMemory<byte> data, bool isLast) =>
        output.SendAsync(call.Id, data, maxFrameBytes, isLast);

    /// <summary>Grants the server more flow-control credit on a stream.</summary>
    public void GiveWindow(Http2Call call, int bytes)
    {
        lock (gate)
        {
            if (!calls.ContainsKey(call.Id))
            {
                return; // a server may close the connection for a frame that follows RST_STREAM
            }

            output.EnqueueWindowUpdate(call.Id, bytes);
        }

        output.Flush();
    }

    /// <summary>Removes a call and sends RST_STREAM, unless the server has already ended the stream.</summary>
    public void Forget(Http2Call call)
    {
        lock (gate)
        {
            if (!calls.Remove(call.Id) || failure is not null)
            {
                return;
            }

            idleSince = time.GetTimestamp();
        }

        try
        {
            output.Enqueue(Frame(FrameType.Reset, call.Id, Number((int)Http2Error.Cancel)));
            output.Flush();
        }
        catch (Http2Violation flooded)
        {
            Close(flooded);
        }
    }

    /// <summary>Ends the connection and all its calls.</summary>
    public void Dispose() => Close(new IOException("the client closed the connection"));

    /// <summary>Closes the stream. The receive loop then ends the calls.</summary>
    private void Close(Exception because)
    {
        lock (gate)
        {
            failure ??= because;
        }

        watch.Dispose();
        stream.Dispose();
    }

    private static byte[] Frame(FrameType type, int call, ReadOnlySpan<byte> payload, FrameFlags flags = FrameFlags.None)
    {
        byte[] frame = new byte[FrameHeader.Size + payload.Length];
        new FrameHeader(payload.Length, type, flags, call).Write(frame);
        payload.CopyTo(frame.AsSpan(FrameHeader.Size));
        return frame;
    }

    private static byte[] Setting(short id, int value) => [(byte)(id >> 8), (byte)id, .. Number(value)];

    private static byte[] Number(int value)
    {
        byte[] bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }
}
