using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using GoQueue.Consensus.Core;
using GoQueue.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// A connection between two members, carried as ordered chunks. Each chunk is sent after the previous one is acknowledged.
/// </summary>
internal sealed class PeerStream : ConnectionContext, IDuplexPipe
{
    public const int SmallPiece = 64 << 10;

    private const int MaxPiece = 1 << 20;
    private static readonly PipeOptions Buffers = new(
        pauseWriterThreshold: 2 * MaxPiece,
        resumeWriterThreshold: MaxPiece,
        minimumSegmentSize: 16 << 10,
        useSynchronizationContext: false
    );

    private readonly PeerStreams owner;
    private readonly Pipe incoming = new(Buffers);
    private readonly Pipe outgoing = new(Buffers);
    private readonly CancellationTokenSource closed = new();
    private readonly CancellationTokenSource responseOverdue = new();
    private int isClosed;

    public PeerStream(PeerStreams owner, MemberId self, MemberId peer, long number, bool isOurs)
    {
        this.owner = owner;
        Peer = peer;
        Number = number;
        IsOurs = isOurs;
        LocalEndPoint = MemberNames.EndPointOf(self);
        RemoteEndPoint = MemberNames.EndPointOf(peer);
        ConnectionClosed = closed.Token;
        ConnectionId = $"{peer.Node}/{number}";
        Transport = this;
        responseOverdue.Token.Register(Abort);
    }

    /// <summary>The timeout for one chunk. The response timeout normally closes the stream earlier.</summary>
    public static TimeSpan PieceTimeout { get; } = TimeSpan.FromSeconds(10);

    public MemberId Peer { get; }

    public long Number { get; }

    /// <summary>True if this node opened the stream.</summary>
    public bool IsOurs { get; }

    public override string ConnectionId { get; set; }

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override IDuplexPipe Transport { get; set; }

    public override EndPoint? LocalEndPoint { get; set; }

    public override EndPoint? RemoteEndPoint { get; set; }

    public override CancellationToken ConnectionClosed { get; set; }

    PipeReader IDuplexPipe.Input => incoming.Reader;

    PipeWriter IDuplexPipe.Output => outgoing.Writer;

    public void Begin() => _ = SendAllAsync();

    /// <summary>Passes a received chunk to the reader. Returns false if the reader has closed.</summary>
    public async ValueTask<bool> ReceiveAsync(ReadOnlyMemory<byte> piece, bool isLast, CancellationToken cancellationToken)
    {
        if (closed.IsCancellationRequested)
        {
            return false;
        }

        responseOverdue.CancelAfter(Timeout.InfiniteTimeSpan);
        try
        {
            FlushResult taken = piece.Length > 0 ? await incoming.Writer.WriteAsync(piece, cancellationToken) : default;
            if (isLast)
            {
                Abort();
            }

            return !taken.IsCompleted && !taken.IsCanceled;
        }
        catch (InvalidOperationException)
        {
            return false; // Closed concurrently.
        }
    }

    public override void Abort(ConnectionAbortedException abortReason) => Abort();

    public override void Abort()
    {
        if (Interlocked.Exchange(ref isClosed, 1) == 0)
        {
            owner.Forget(this);
            closed.Cancel();
            incoming.Writer.Complete(new ConnectionResetException("the connection between the members is closed"));
            outgoing.Reader.CancelPendingRead();
        }
    }

    public override ValueTask DisposeAsync()
    {
        Abort();
        return base.DisposeAsync();
    }

    private async Task SendAllAsync()
    {
        PieceFlags flags = PieceFlags.First;
        try
        {
            while (!closed.IsCancellationRequested)
            {
                ReadResult read = await outgoing.Reader.ReadAsync(closed.Token);
                ReadOnlySequence<byte> piece = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MaxPiece));
                if (piece.IsEmpty)
                {
                    break;
                }

                SharedBuffer bytes = SharedBuffer.Rent(PeerStreams.HeaderSize + (int)piece.Length);
                piece.CopyTo(bytes.Span[PeerStreams.HeaderSize..]);
                outgoing.Reader.AdvanceTo(piece.End);
                if (IsOurs)
                {
                    responseOverdue.CancelAfter(owner.ResponseTimeout());
                }

                if (await owner.SendAsync(this, flags, bytes) is not null)
                {
                    break; // DotNext will reconnect.
                }

                flags = PieceFlags.None;
            }
        }
        catch (OperationCanceledException)
        {
            // Closed from this side.
        }

        bool isFirstOwed = flags == PieceFlags.First;
        Abort();
        await outgoing.Reader.CompleteAsync();
        if (!isFirstOwed)
        {
            try
            {
                await owner.SendAsync(this, PieceFlags.Last, SharedBuffer.Rent(PeerStreams.HeaderSize));
            }
            catch (Exception)
            {
                // The peer detects the closed stream when it sends its next chunk.
            }
        }
    }
}
