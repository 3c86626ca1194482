using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Core.Peers;
using Microsoft.AspNetCore.Connections;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Tunnels DotNext's connections through the peer port. Each chunk of a stream is an authenticated peer call, so the port's TLS, cluster id
/// and incarnation checks apply. A chunk is acknowledged when the reader accepts it, which bounds the data in flight.
/// </summary>
internal sealed class PeerStreams(RaftEnvironment environment, MemberId self, ElectionTimeouts timeouts)
    : IConnectionListenerFactory,
        IConnectionFactory,
        IConnectionListener
{
    /// <summary>
    /// The size of a chunk header: version, flags, target incarnation and stream number (docs/internals/protocols/raft-messages.md).
    /// </summary>
    public const int HeaderSize = 1 + 1 + 16 + 8;

    /// <summary>
    /// The version of the chunk format and of the DotNext protocol inside it. Increment it when a DotNext upgrade changes that protocol.
    /// </summary>
    public const byte Version = 1;

    private const int MaxAccepted = 256;

    private readonly IPeerTransport? peers = environment.Peers;
    private readonly ConcurrentDictionary<(MemberId Peer, long Number, bool IsOurs), PeerStream> open = new();
    private readonly Channel<ConnectionContext> accepted = Channel.CreateBounded<ConnectionContext>(MaxAccepted);

    // Version mismatches already logged.
    private readonly ConcurrentDictionary<(NodeId Node, byte Version), bool> loggedVersionMismatches = new();
    private long lastNumber = Environment.TickCount64 << 16; // Differs after a restart, so late chunks match no stream.

    public EndPoint EndPoint => MemberNames.EndPointOf(self);

    /// <summary>Receives the round-trip time of each small chunk.</summary>
    public ElectionTimeouts Timeouts => timeouts;

    /// <summary>
    /// Returns how long a request that is sent now may wait for a response. A candidate waits for every response, so its requests must fail
    /// within the election timeout. A leader steps down after one round without a majority, so its requests must outlast a short stall.
    /// </summary>
    public Func<TimeSpan> ResponseTimeout { get; set; } = static () => Timeout.InfiniteTimeSpan;

    /// <summary>
    /// Returns true while this member cannot process requests. They are then rejected, so that no other member waits for its disk.
    /// </summary>
    public Func<bool> IsStalled { get; set; } = static () => false;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        peers?.OnCall(PeerMessageKind.RaftStream, OnPieceAsync);
        return new ValueTask<IConnectionListener>(this);
    }

    public ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (peers is null || MemberNames.MemberOf(endpoint) is not { } to)
        {
            throw new ConnectionAbortedException($"{endpoint} cannot be reached");
        }

        return new ValueTask<ConnectionContext>(Open(to, Interlocked.Increment(ref lastNumber), isOurs: true));
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await accepted.Reader.WaitToReadAsync(cancellationToken) && accepted.Reader.TryRead(out ConnectionContext? next) ? next : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        accepted.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => UnbindAsync();

    public void Close()
    {
        accepted.Writer.TryComplete();
        foreach (PeerStream stream in open.Values)
        {
            stream.Abort();
        }
    }

    /// <summary>Sends a chunk. Returns null if it was delivered. It is not cancellable, because a late response must be measured.</summary>
    public async ValueTask<Error?> SendAsync(PeerStream stream, PieceFlags flags, SharedBuffer piece)
    {
        Span<byte> header = piece.Span;
        header[0] = Version;
        header[1] = (byte)(flags | (stream.IsOurs ? PieceFlags.FromOpener : PieceFlags.None));
        stream.Peer.Incarnation.TryWriteBytes(header[2..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt64BigEndian(header[18..], stream.Number);
        PeerChannel channel = piece.Length <= PeerStream.SmallPiece ? PeerChannel.Control : PeerChannel.Bulk;
        long sentAt = environment.Time.GetTimestamp();
        Result<SharedBuffer> response = await peers!.CallAsync(
            stream.Peer.Node,
            PeerMessageKind.RaftStream,
            channel,
            piece,
            PeerStream.PieceTimeout,
            CancellationToken.None
        );
        if (!response.TryGet(out SharedBuffer? reply, out Error error))
        {
            return error;
        }

        if (channel == PeerChannel.Control)
        {
            timeouts.RecordRoundTrip(environment.Time.GetElapsedTime(sentAt));
        }

        reply.Release();
        return null;
    }

    public void Forget(PeerStream stream) => open.TryRemove((stream.Peer, stream.Number, stream.IsOurs), out _);

    private PeerStream Open(MemberId peer, long number, bool isOurs)
    {
        PeerStream stream = new(this, self, peer, number, isOurs);
        open[(peer, number, isOurs)] = stream;
        stream.Begin();
        return stream;
    }

    private async ValueTask<Result<PeerReply>> OnPieceAsync(PeerMessage message, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> piece = message.Payload.Memory;
        if (piece.Length < HeaderSize)
        {
            return new Error(ErrorCode.MalformedRequest, "the stream chunk is malformed");
        }

        if (piece.Span[0] is not Version and byte theirs)
        {
            if (loggedVersionMismatches.Count < MaxAccepted && loggedVersionMismatches.TryAdd((message.From, theirs), true))
            {
                QuorumLog.OtherProtocol(environment.Logger, message.From, theirs, Version);
            }

            return new Error(
                ErrorCode.PreconditionFailed,
                $"{message.From} uses version {theirs} of the metadata quorum protocol and {self.Node} uses version {Version}: run the "
                    + "same GoQueue version on both"
            );
        }

        PieceFlags flags = (PieceFlags)piece.Span[1];
        bool isOurs = (flags & PieceFlags.FromOpener) == 0;
        long number = BinaryPrimitives.ReadInt64BigEndian(piece.Span[18..]);
        MemberId peer = new(message.From, message.Incarnation);
        if (new Guid(piece.Span[2..18], bigEndian: true) != self.Incarnation)
        {
            return new Error(ErrorCode.Unreachable, "the stream chunk is for an earlier incarnation of this node");
        }

        if (!isOurs && IsStalled())
        {
            open.GetValueOrDefault((peer, number, isOurs))?.Abort();
            return new Error(ErrorCode.Unreachable, "the disk of this node blocks its metadata log");
        }

        if (!open.TryGetValue((peer, number, isOurs), out PeerStream? stream))
        {
            if (isOurs || (flags & PieceFlags.First) == 0)
            {
                return new Error(ErrorCode.Unreachable, "the stream is closed");
            }

            stream = Open(peer, number, isOurs: false);
            if (!accepted.Writer.TryWrite(stream))
            {
                stream.Abort();
                return new Error(ErrorCode.Overloaded, "too many streams wait to be accepted");
            }
        }

        bool isTaken = await stream.ReceiveAsync(piece[HeaderSize..], (flags & PieceFlags.Last) != 0, cancellationToken);
        return isTaken ? new PeerReply(SharedBuffer.CopyOf([Version])) : new Error(ErrorCode.Unreachable, "the stream is closed");
    }
}

[Flags]
internal enum PieceFlags : byte
{
    None = 0,
    FromOpener = 1,
    First = 2,
    Last = 4,
}
