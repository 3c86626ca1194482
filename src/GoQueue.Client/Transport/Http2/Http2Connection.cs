using System.Buffers.Binary;
using System.Net.Sockets;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// A connection for the two calls that carry the messages. It has what they need of HTTP/2 and no more: requests without priorities, nothing pushed, no memory of headers.
/// One loop receives, and hands on what comes where it is; it never waits for anybody.
/// </summary>
/// <remarks>Parts: this file, the calls and what is sent; <c>.Receiving</c>, the loop and the frames; <c>.Watching</c>, time.</remarks>
internal sealed partial class Http2Connection : IDisposable
{
    /// <summary>What the server may send ahead on one call; below it a fast reader waits for window updates (docs/rules.md, performance rule 9).</summary>
    public const int CallWindowBytes = 4 << 20;

    /// <summary>The same for all calls together. It is given back as bytes come, so the windows of the calls are what bounds them.</summary>
    private const int ConnectionWindowBytes = 64 << 20;

    /// <summary>Both windows before anything was said (RFC 9113, 6.9.2).</summary>
    private const int InitialWindowBytes = 65_535;

    /// <summary>Sent at once; more is cut, for the sake of the pieces that a system call takes.</summary>
    private const int MaxSendBytes = 1 << 20;

    private static readonly byte[] Greeting =
    [
        .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8,
        .. Frame(FrameType.Settings, 0, [.. Setting(1, 0), .. Setting(2, 0), .. Setting(4, CallWindowBytes), .. Setting(5, FrameReader.MaxFrameBytes), .. Setting(6, FrameReader.MaxControlBytes)]),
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
    private long maxCalls = 100; // until the server says it
    private bool isLeaving;
    private volatile Exception? failure;

    /// <param name="stream">The connection; this object owns it.</param>
    /// <param name="socket">The same without encryption; null when there is one.</param>
    /// <param name="time">Of the pings.</param>
    /// <param name="misunderstood">Told when the server breaks the rules.</param>
    public Http2Connection(Stream stream, Socket? socket, TimeProvider time, Action misunderstood)
    {
        this.stream = stream;
        this.misunderstood = misunderstood;
        this.time = time;
        output = new FrameOutput(stream, socket);
        reader = new FrameReader(this);
        lastReceived = time.GetTimestamp();
        watch = time.CreateTimer(static state => ((Http2Connection)state!).Watch(), this, WatchInterval, WatchInterval);
    }

    /// <summary>Why the connection is over; null as long as it is not.</summary>
    public Exception? Failure => failure;

    /// <summary>Greets the server and waits for its settings.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await stream.WriteAsync(Greeting, cancellationToken).ConfigureAwait(false);
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
        _ = ReceiveAsync(); // never throws, and ends with the connection
        await greeted.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Begins a call: its headers leave with the first data, or with <see cref="Flush"/>. False when this connection takes no more.</summary>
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
                output.Note(Frame(at == 0 ? FrameType.Headers : FrameType.Continuation, lastCall, part, flags)); // under the lock: calls begin in the order of their numbers
            }
        }

        return true;
    }

    /// <summary>Sends what is noted.</summary>
    public void Flush() => output.Flush();

    /// <summary>Takes room at the server for so many bytes, or for less; 0 when there is none, and the call is told when that changes.</summary>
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

    /// <summary>Sends data for which there is room.</summary>
    public ValueTask SendAsync(Http2Call call, ReadOnlyMemory<byte> data, bool isLast) => output.SendAsync(call.Id, data, maxFrameBytes, isLast);

    /// <summary>The server may send so many bytes more on this call.</summary>
    public void GiveWindow(Http2Call call, int bytes)
    {
        lock (gate)
        {
            if (!calls.ContainsKey(call.Id))
            {
                return; // a server may end the whole connection for a frame behind the reset of its call
            }

            output.NoteWindow(call.Id, bytes);
        }

        output.Flush();
    }

    /// <summary>Takes a call out; when the server has not ended it, tells it that nobody wants the rest.</summary>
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
            output.Note(Frame(FrameType.Reset, call.Id, Number((int)Http2Error.Cancel)));
            output.Flush();
        }
        catch (Http2Violation flooded)
        {
            Close(flooded);
        }
    }

    /// <summary>Ends the connection and all its calls.</summary>
    public void Dispose() => Close(new IOException("the client closed the connection"));

    /// <summary>The receiving loop notices, and ends the calls.</summary>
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
