using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace GoQueue.Chaos.Networks;

/// <summary>The faults that a proxy applies to its traffic. Changes also affect existing connections.</summary>
internal sealed record LinkBehavior
{
    public static readonly LinkBehavior Plain = new();

    /// <summary>Every byte arrives this much later, each way.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>Whether traffic is held back while the connections stay open.</summary>
    public bool IsStalled { get; init; }

    /// <summary>
    /// If nonzero, requests are delivered, replies are dropped, and the connection is reset after this time. The sender then retries
    /// requests that already took effect, which produces duplicates.
    /// </summary>
    public TimeSpan LoseRepliesAndReset { get; init; }
}

/// <summary>
/// A fault-injecting TCP proxy for one address, with up to <see cref="MaxConnections"/> connections. It buffers up to <see cref="MaxHeld"/>
/// chunks per direction and then applies backpressure, like a real slow link.
/// </summary>
internal sealed class LinkProxy : IAsyncDisposable
{
    private const int MaxConnections = 256;
    private const int MaxHeld = 256;
    private const int PieceBytes = 16 << 10;
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10);

    private readonly TcpListener listener;
    private readonly IPEndPoint target;
    private readonly CancellationTokenSource stop = new();
    private readonly HashSet<Socket> open = [];
    private readonly Lock gate = new();
    private readonly Task accepting;
    private LinkBehavior behavior = LinkBehavior.Plain;
    private long connections;
    private long bytes;
    private long held;

    public LinkProxy(IPAddress listenOn, IPEndPoint target)
    {
        this.target = target;
        listener = new TcpListener(listenOn, 0);
        listener.Start();
        accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    /// <summary>Connections that came so far.</summary>
    public long Connections => Interlocked.Read(ref connections);

    /// <summary>Bytes that were delivered so far, both ways.</summary>
    public long Bytes => Interlocked.Read(ref bytes);

    /// <summary>How often bytes were due and held back because the link is stalled.</summary>
    public long Held => Interlocked.Read(ref held);

    public LinkBehavior Behavior
    {
        get => Volatile.Read(ref behavior);
        set => Volatile.Write(ref behavior, value);
    }

    /// <summary>Resets every connection that is there now.</summary>
    public void Reset()
    {
        Socket[] now;
        lock (gate)
        {
            now = [.. open];
            open.Clear();
        }

        foreach (Socket socket in now)
        {
            Abort(socket);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        listener.Stop();
        Reset();
        await accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener.Dispose();
        stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!stop.IsCancellationRequested)
        {
            Socket caller = await listener.AcceptSocketAsync(stop.Token);
            _ = CarryAsync(caller); // ends with its sockets, which Reset closes
        }
    }

    private async Task CarryAsync(Socket caller)
    {
        Interlocked.Increment(ref connections);
        using Socket called = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using (caller)
        {
            caller.NoDelay = true;
            try
            {
                lock (gate)
                {
                    if (open.Count >= 2 * MaxConnections || stop.IsCancellationRequested)
                    {
                        Abort(caller);
                        return;
                    }

                    open.Add(caller);
                    open.Add(called);
                }

                await called.ConnectAsync(target, stop.Token);
                await CarryBothWaysAsync(caller, called);
            }
            catch (Exception failure) when (failure is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                // One end went away.
            }
            finally
            {
                lock (gate)
                {
                    open.Remove(caller);
                    open.Remove(called);
                }

                Abort(caller);
                Abort(called);
            }
        }
    }

    private async Task CarryBothWaysAsync(Socket caller, Socket called)
    {
        Channel<(byte[] Piece, long At)> requests = Pieces();
        Channel<(byte[] Piece, long At)> replies = Pieces();
        Task[] receiving = [ReceiveAsync(caller, requests.Writer), ReceiveAsync(called, replies.Writer)];
        Task[] delivering = [DeliverAsync(requests.Reader, called, isReply: false), DeliverAsync(replies.Reader, caller, isReply: true)];
        await Task.WhenAny(delivering);

        // Reset both directions when either ends; peers never half-close.
        Abort(caller);
        Abort(called);
        requests.Writer.TryComplete();
        replies.Writer.TryComplete();
        await Task.WhenAll([.. receiving, .. delivering]);
    }

    private static Channel<(byte[] Piece, long At)> Pieces() =>
        Channel.CreateBounded<(byte[] Piece, long At)>(new BoundedChannelOptions(MaxHeld) { SingleReader = true });

    private async Task ReceiveAsync(Socket from, ChannelWriter<(byte[] Piece, long At)> pieces)
    {
        try
        {
            byte[] buffer = new byte[PieceBytes];
            while (await from.ReceiveAsync(buffer, stop.Token) is > 0 and int count)
            {
                await pieces.WriteAsync((buffer[..count], Stopwatch.GetTimestamp()), stop.Token);
            }
        }
        catch (Exception failure)
            when (failure is SocketException or OperationCanceledException or ObjectDisposedException or ChannelClosedException)
        {
            // This direction has closed.
        }

        pieces.TryComplete();
    }

    private async Task DeliverAsync(ChannelReader<(byte[] Piece, long At)> pieces, Socket to, bool isReply)
    {
        try
        {
            await foreach ((byte[] piece, long at) in pieces.ReadAllAsync(stop.Token))
            {
                while (true)
                {
                    LinkBehavior now = Behavior;
                    if (isReply && now.LoseRepliesAndReset > TimeSpan.Zero)
                    {
                        await Task.Delay(now.LoseRepliesAndReset, stop.Token);
                        return; // ends the connection
                    }

                    TimeSpan left = now.Delay - Stopwatch.GetElapsedTime(at);
                    if (!now.IsStalled && left <= TimeSpan.Zero)
                    {
                        break;
                    }

                    if (now.IsStalled)
                    {
                        Interlocked.Increment(ref held);
                    }

                    await Task.Delay(now.IsStalled || left > Look ? Look : TimeSpan.FromMilliseconds(1), stop.Token);
                }

                for (int sent = 0; sent < piece.Length; )
                {
                    sent += await to.SendAsync(piece.AsMemory(sent), stop.Token);
                }

                Interlocked.Add(ref bytes, piece.Length);
            }
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The other end went away.
        }
    }

    private static void Abort(Socket socket)
    {
        try
        {
            socket.LingerState = new LingerOption(true, 0);
            socket.Close();
        }
        catch (ObjectDisposedException)
        {
            // It is closed.
        }
        catch (SocketException)
        {
            // It never was open.
        }
    }
}
