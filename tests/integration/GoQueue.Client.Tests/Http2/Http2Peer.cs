using System.Buffers.Binary;
using System.Text;
using GoQueue.Client.Transport.Http2;
using GoQueue.Testing;

namespace GoQueue.Client.Tests.Http2;

/// <summary>
/// The server's end of a connection in memory. What it sends reaches the client in pieces of a chosen size; what the client sends is taken
/// apart here, by code of its own.
/// </summary>
internal sealed class Http2Peer(int pieceBytes = int.MaxValue) : Stream
{
    private readonly Lock gate = new();
    private readonly MemoryStream toClient = new();
    private readonly MemoryStream fromClient = new();
    private readonly SemaphoreSlim came = new(0);
    private readonly TaskCompletionSource writesEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Http2Connection? connection;
    private int taken;
    private bool isClosed;
    private bool isReading = true;

    /// <summary>A first piece of its own size, to cut at any one place.</summary>
    public int FirstPieceBytes { get; set; }

    public bool IsClosed
    {
        get
        {
            lock (gate)
            {
                return isClosed;
            }
        }
    }

    /// <summary>Whole frames that the client sent, in order.</summary>
    public IReadOnlyList<(int Type, int Flags, int Call, byte[] Payload)> Frames
    {
        get
        {
            byte[] bytes;
            lock (gate)
            {
                bytes = fromClient.ToArray();
            }

            List<(int, int, int, byte[])> frames = [];
            for (int at = 24; at + 9 <= bytes.Length; )
            {
                int length = (bytes[at] << 16) | (bytes[at + 1] << 8) | bytes[at + 2];
                if (at + 9 + length > bytes.Length)
                {
                    break;
                }

                frames.Add(
                    (
                        bytes[at + 3],
                        bytes[at + 4],
                        BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at + 5)),
                        bytes[(at + 9)..(at + 9 + length)]
                    )
                );
                at += 9 + length;
            }

            return frames;
        }
    }

    public static byte[] Frame(int type, int flags, int call, params byte[] payload) =>
        [
            (byte)(payload.Length >> 16),
            (byte)(payload.Length >> 8),
            (byte)payload.Length,
            (byte)type,
            (byte)flags,
            .. Number(call),
            .. payload,
        ];

    public static byte[] Number(int value) => [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    public static byte[] Setting(int id, int value) => [0, (byte)id, .. Number(value)];

    /// <summary>A header with its name and value as they are.</summary>
    public static byte[] Header(string name, string value) => [0, .. Text(name), .. Text(value)];

    /// <summary>A message with its gRPC prefix.</summary>
    public static byte[] Message(byte[] content) => [0, .. Number(content.Length), .. content];

    /// <summary>The headers of a good response, 200 by its number in the table.</summary>
    public static byte[] GoodHeaders => [0x88, .. Header("content-type", "application/grpc")];

    public static byte[] GoodTrailers => Header("grpc-status", "0");

    /// <summary>A client on this connection, greeted.</summary>
    public async Task<Http2Connection> ConnectAsync(TimeProvider? time = null, params byte[] settings)
    {
        connection = new Http2Connection(this, null, time ?? TimeProvider.System, () => { });
        Send(Frame(4, 0, 0, settings));
        await connection.StartAsync(CancellationToken.None);
        return connection;
    }

    /// <summary>Begins a call for answers. It is opened when the headers of the response are there.</summary>
    public Task<Http2ResponseStream> CallAsync(CancellationToken cancellationToken = default)
    {
        MessageQueue messages = new(maxMessageBytes: 64 << 20);
        Http2Call call = messages.BeginOn(connection!, RequestHead.Write(new Uri("http://h:1"), "/s/m", "test"))
            ?? throw new InvalidOperationException("the connection takes no call");
        return Http2ResponseStream.OpenAsync(call, messages, "request"u8.ToArray(), cancellationToken);
    }

    public void Send(params byte[] bytes)
    {
        lock (gate)
        {
            toClient.Write(bytes);
        }

        came.Release();
    }

    /// <summary>From now on a write of the client waits until <see cref="ReadAgain"/> or the end of the connection.</summary>
    public void StopReading()
    {
        lock (gate)
        {
            isReading = false;
        }
    }

    public void ReadAgain() => writesEnd.TrySetResult();

    /// <summary>The sum of the window updates of a call.</summary>
    public int WindowGivenTo(int call) =>
        Frames.Where(frame => frame.Type == 8 && frame.Call == call).Sum(frame => BinaryPrimitives.ReadInt32BigEndian(frame.Payload));

    /// <summary>Ends the connection after what was sent.</summary>
    public void Hang()
    {
        lock (gate)
        {
            isClosed = true;
        }

        writesEnd.TrySetResult();
        came.Release();
    }

    public Task WaitForAsync(int type, int call, string what) =>
        Eventually.TrueAsync(() => Frames.Any(frame => frame.Type == type && frame.Call == call), what);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            lock (gate)
            {
                int left = (int)toClient.Length - taken;
                int most = FirstPieceBytes > 0 ? FirstPieceBytes : pieceBytes;
                int count = Math.Min(Math.Min(left, most), buffer.Length);
                if (count > 0)
                {
                    toClient.GetBuffer().AsSpan(taken, count).CopyTo(buffer.Span);
                    taken += count;
                    FirstPieceBytes = Math.Max(0, FirstPieceBytes - count);
                    return count;
                }

                if (isClosed)
                {
                    return 0;
                }
            }

            await came.WaitAsync(cancellationToken);
        }
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        lock (gate)
        {
            fromClient.Write(buffer.Span);
            return isReading ? ValueTask.CompletedTask : new ValueTask(writesEnd.Task);
        }
    }

    protected override void Dispose(bool disposing)
    {
        Hang();
        base.Dispose(disposing);
    }

    private static byte[] Text(string text) =>
        text.Length < 127
            ? [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)]
            : [127, .. Rest(text.Length - 127), .. Encoding.ASCII.GetBytes(text)];

    private static byte[] Rest(int value) => value < 128 ? [(byte)value] : [(byte)(value | 0x80), .. Rest(value >> 7)];

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
