using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Connections;

/// <summary>
/// One channel of a peer link after the handshake: a reader, a bounded send queue drained by its callers, and keep-alives in both
/// directions. Both ends use this class. The connecting side sends calls and messages, and the other side replies.
/// </summary>
/// <remarks>
/// Each side sends a keep-alive in every tick in which it queued nothing. It counts ticks without received data only while it is reading,
/// so a slow local handler is not mistaken for a silent peer. Counting ticks instead of elapsed time keeps a resumed process from declaring
/// its peers dead.
/// </remarks>
internal sealed partial class PeerConnection : IAsyncDisposable
{
    /// <summary>Small enough for many connections, large enough that a burst of small frames is one system call.</summary>
    private const int ReceiveBufferBytes = 32 << 10;

    /// <summary>The control channel detects a silent node. The other channels use one of this many ticks.</summary>
    private const int SparseTicks = 4;

    private readonly PeerWire wire;
    private readonly IFrameReceiver receiver;
    private readonly ILogger log;
    private readonly FrameQueue queue;
    private readonly PendingCalls calls;
    private readonly CancellationTokenSource ending = new();
    private readonly TaskCompletionSource<ConnectionEnd> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool isRunning;
    private int endGiven;
    private int callsHandled;
    private Task reading = Task.CompletedTask;

    // Keep-alive state. Each field has one writer: the reader or the timer.
    private volatile bool isReceiving;
    private long received;
    private long receivedAtTick;
    private long addedAtTick;
    private int silentTicks;
    private int skippedTicks;

    public PeerConnection(PeerWire wire, PeerChannel channel, PeerIdentity peer, bool sharesCluster, IFrameReceiver receiver, ILogger log)
    {
        this.wire = wire;
        this.receiver = receiver;
        this.log = log;
        Channel = channel;
        Peer = peer;
        SharesCluster = sharesCluster;
        queue = new FrameQueue(channel);
        calls = new PendingCalls(peer.Node);
    }

    public PeerChannel Channel { get; }

    public PeerIdentity Peer { get; }

    /// <summary>
    /// Whether both sides had the same cluster ID, or both had none, at the handshake. If not, only formation messages are allowed.
    /// </summary>
    public bool SharesCluster { get; }

    /// <summary>The cluster secret that the other side proved in the handshake; null if it proved none.</summary>
    public ClusterSecret? Secret { get; init; }

    public string Remote => wire.Remote;

    /// <summary>The number of incoming calls in progress.</summary>
    public int CallsHandled => Volatile.Read(ref callsHandled);

    /// <summary>Completes when the connection closes, before its loops finish.</summary>
    public Task<ConnectionEnd> Ended => ended.Task;

    /// <summary>Cancelled when the connection closes, because its handlers' results are no longer needed.</summary>
    public CancellationToken Ending => ending.Token;

    public void BeganCall() => Interlocked.Increment(ref callsHandled);

    public void EndedCall() => Interlocked.Decrement(ref callsHandled);

    /// <summary>Starts the reader and the keep-alives. Call it after the handshake, which no frame may precede.</summary>
    public void Run()
    {
        reading = Task.Run(ReadAsync);
        isRunning = true;
    }

    /// <summary>
    /// Queues a frame and takes ownership of its references. Sends on this thread if no writer is active. Returns false if the frame was
    /// dropped.
    /// </summary>
    public bool TrySend(in OutgoingFrame frame)
    {
        if (!queue.TryAdd(frame, out bool mustWrite))
        {
            frame.Release();
            return false;
        }

        if (mustWrite)
        {
            _ = WriteAsync(); // never fails
        }

        return true;
    }

    public ValueTask<Result<SharedBuffer>> CallAsync(
        PeerMessageKind kind,
        SharedBuffer payload,
        TimeProvider time,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        if (!calls.Begin().TryGet(out PeerCall? call, out Error rejection))
        {
            payload.Release();
            return ValueTask.FromResult<Result<SharedBuffer>>(rejection);
        }

        ValueTask<Result<SharedBuffer>> task = call.Task;
        if (TrySend(new OutgoingFrame(FrameType.Request, kind, call.Correlation, payload, Call: call)))
        {
            call.Arm(time, timeout, cancellationToken);
            return task;
        }

        if (calls.TryTake(call.Correlation, out _))
        {
            return ValueTask.FromResult<Result<SharedBuffer>>(
                queue.IsClosed
                    ? new Error(ErrorCode.Unreachable, $"the connection to {Peer.Node} was lost")
                    : new Error(ErrorCode.Overloaded, $"the {Channel} queue to {Peer.Node} is full")
            );
        }

        return task; // the end of the connection completed it
    }

    /// <summary>Completes the pending call with a received reply or error. Late responses are dropped.</summary>
    public void CompleteCall(in FrameHeader header, SharedBuffer payload)
    {
        if (!calls.TryTake(header.Correlation, out PeerCall? call))
        {
            payload.Release();
            return;
        }

        if (header.Type == FrameType.Reply)
        {
            if (header.Kind == PeerMessageKind.ReplicaFetch)
            {
                call.CompleteInline(payload); // the fetcher only posts to partitions and refetches, which is cheaper than a thread switch
            }
            else
            {
                call.Complete(payload);
            }

            return;
        }

        Error rejection = PeerErrorPayload.Read(payload.Span);
        payload.Release();
        call.Complete(rejection);
    }

    /// <summary>Sends a keep-alive if needed and detects silence. Call once per keep-alive interval.</summary>
    public void Tick(int ticksOfSilence)
    {
        if (Channel != PeerChannel.Control && Peer.HasSparseKeepAlives && ++skippedTicks < SparseTicks)
        {
            return;
        }

        skippedTicks = 0;
        long added = queue.Added;
        if (added == addedAtTick && isRunning)
        {
            TrySend(new OutgoingFrame(FrameType.KeepAlive, PeerMessageKind.None, 0, null));
        }

        addedAtTick = queue.Added;
        long heard = Volatile.Read(ref received);
        silentTicks = heard == receivedAtTick && isReceiving ? silentTicks + 1 : 0;
        receivedAtTick = heard;
        if (silentTicks >= ticksOfSilence)
        {
            End(ConnectionEnd.Silent);
        }
    }

    /// <summary>Closes the connection, fails in-flight calls and drops queued frames. Only the first reason is recorded.</summary>
    public void End(ConnectionEnd reason)
    {
        if (Interlocked.Exchange(ref endGiven, 1) != 0)
        {
            return;
        }

        queue.Close(); // first, so that no unsent frame can be sent afterwards
        ended.SetResult(reason);
        calls.Close();
        wire.Abort();
        ending.Cancel();
    }

    /// <summary>Closes the connection and waits for its reader and writer.</summary>
    public async ValueTask DisposeAsync()
    {
        End(ConnectionEnd.EndedHere);
        await reading;
        await queue.WhenIdleAsync();
        if (Interlocked.Exchange(ref scratch, null) is { } rented)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }

        await wire.DisposeAsync();
    }

    private async Task ReadAsync()
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ReceiveBufferBytes);
        try
        {
            End(await ReceiveFramesAsync(buffer));
        }
        catch (Exception failure)
        {
            EndAfter(failure);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task<ConnectionEnd> ReceiveFramesAsync(byte[] buffer)
    {
        int start = 0;
        int end = 0;
        while (true)
        {
            while (end - start < FrameHeader.Size)
            {
                if (start > 0)
                {
                    buffer.AsSpan(start..end).CopyTo(buffer);
                    (start, end) = (0, end - start);
                }

                int count = await ReceiveAsync(buffer.AsMemory(end));
                if (count == 0)
                {
                    return ConnectionEnd.ClosedByPeer;
                }

                end += count;
            }

            if (!FrameHeader.TryRead(buffer.AsSpan(start, FrameHeader.Size), Channel, out FrameHeader header, out string? problem))
            {
                return Violated(problem);
            }

            start += FrameHeader.Size;
            SharedBuffer payload = SharedBuffer.Rent(header.Length);
            int have = Math.Min(header.Length, end - start);
            buffer.AsSpan(start, have).CopyTo(payload.Span);
            start += have;
            try
            {
                while (have < header.Length)
                {
                    int count = await ReceiveAsync(payload.Memory[have..]);
                    if (count == 0)
                    {
                        payload.Release();
                        return ConnectionEnd.ClosedByPeer;
                    }

                    have += count;
                }
            }
            catch
            {
                payload.Release();
                throw;
            }

            if (Crc32C.Compute(payload.Span) != header.PayloadCrc)
            {
                payload.Release();
                return Violated("a payload has a wrong checksum");
            }

            if (!receiver.Receive(this, header, payload))
            {
                return Violated($"unexpected frame of type {header.Type}");
            }
        }
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> destination)
    {
        isReceiving = true;
        int count = await wire.ReceiveAsync(destination, ending.Token);
        isReceiving = false;
        Volatile.Write(ref received, received + count);
        return count;
    }

    private ConnectionEnd Violated(string problem)
    {
        Log.ProtocolViolated(log, Peer.Node, Remote, Channel, problem);
        return ConnectionEnd.Violation;
    }

    private static bool IsNetworkFailure(Exception failure) =>
        failure
            is IOException
                or System.Net.Sockets.SocketException
                or ObjectDisposedException
                or OperationCanceledException
                or Microsoft.AspNetCore.Connections.ConnectionAbortedException
                or Microsoft.AspNetCore.Connections.ConnectionResetException;
}
