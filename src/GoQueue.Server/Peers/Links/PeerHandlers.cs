using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Authentication;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Links;

/// <summary>Dispatches the messages and requests of inbound connections to the handler registered for their kind.</summary>
internal sealed class PeerHandlers(NodeId self, PeerGate gate, ILogger log) : IFrameReceiver
{
    private readonly ConcurrentDictionary<PeerMessageKind, Action<PeerMessage>> messages = new();
    private readonly ConcurrentDictionary<PeerMessageKind, Func<PeerMessage, CancellationToken, ValueTask<Result<PeerReply>>>> calls =
        new();

    public void Add(PeerMessageKind kind, Action<PeerMessage> handler) =>
        Invariant.Check(messages.TryAdd(kind, handler), "a kind of message has one receiver");

    public void Add(PeerMessageKind kind, Func<PeerMessage, CancellationToken, ValueTask<Result<PeerReply>>> handler) =>
        Invariant.Check(calls.TryAdd(kind, handler), "a kind of call has one receiver");

    public bool Receive(PeerConnection connection, in FrameHeader header, SharedBuffer payload)
    {
        switch (header.Type)
        {
            case FrameType.KeepAlive:
                payload.Release();
                return true;
            case FrameType.Message:
                ReceiveMessage(connection, header.Kind, payload);
                return true;
            case FrameType.Request:
                ReceiveRequest(connection, header, payload);
                return true;
            default:
                payload.Release();
                return false;
        }
    }

    private static bool IsAllowed(PeerConnection connection, PeerMessageKind kind) =>
        connection.SharesCluster || kind is PeerMessageKind.FormationView or PeerMessageKind.FormationGenesis;

    private void ReceiveMessage(PeerConnection connection, PeerMessageKind kind, SharedBuffer payload)
    {
        try
        {
            if (IsAllowed(connection, kind) && messages.TryGetValue(kind, out Action<PeerMessage>? handler))
            {
                handler(new PeerMessage(connection.Peer.Node, connection.Peer.Incarnation, payload));
            }
        }
        catch (Exception failure)
        {
            Log.HandlerFailed(log, kind, connection.Peer.Node, failure);
        }
        finally
        {
            payload.Release();
        }
    }

    private void ReceiveRequest(PeerConnection connection, in FrameHeader header, SharedBuffer payload)
    {
        Error? rejection = null;
        Func<PeerMessage, CancellationToken, ValueTask<Result<PeerReply>>>? handler = null;
        if (!IsAllowed(connection, header.Kind))
        {
            rejection = new Error(
                ErrorCode.Unreachable,
                $"node {self} and node {connection.Peer.Node} were not in the same cluster when they connected"
            );
        }
        else if (header.Kind == PeerMessageKind.FormationGenesis && !gate.IsAuthenticated(connection.Secret))
        {
            rejection = new Error(
                ErrorCode.Unauthenticated,
                $"joining this cluster requires a credential; {PeerIdentityCheck.HowToAuthenticate}"
            );
        }
        else if (!calls.TryGetValue(header.Kind, out handler))
        {
            rejection = new Error(ErrorCode.Unreachable, $"node {self} does not currently accept {header.Kind} requests");
        }
        else if (connection.CallsHandled >= PeerLimits.MaxCallsInFlight)
        {
            rejection = new Error(
                ErrorCode.Overloaded,
                $"node {self} already has {PeerLimits.MaxCallsInFlight} requests from node {connection.Peer.Node} in flight"
            );
        }

        if (rejection is { } error)
        {
            payload.Release();
            Refuse(connection, header, error);
            return;
        }

        _ = HandleAsync(connection, header, payload, handler!);
    }

    /// <summary>Runs a handler. Never throws; a handler exception becomes an error reply.</summary>
    private async Task HandleAsync(
        PeerConnection connection,
        FrameHeader header,
        SharedBuffer payload,
        Func<PeerMessage, CancellationToken, ValueTask<Result<PeerReply>>> handler
    )
    {
        connection.BeganCall();
        try
        {
            Result<PeerReply> result = await handler(
                new PeerMessage(connection.Peer.Node, connection.Peer.Incarnation, payload),
                connection.Ending
            );
            if (result.TryGet(out PeerReply reply, out Error rejection))
            {
                Reply(connection, header, reply);
            }
            else
            {
                Refuse(connection, header, rejection);
            }
        }
        catch (OperationCanceledException) when (connection.Ending.IsCancellationRequested)
        {
            // The caller no longer waits for the reply.
        }
        catch (Exception failure)
        {
            Log.HandlerFailed(log, header.Kind, connection.Peer.Node, failure);
            Refuse(
                connection,
                header,
                new Error(ErrorCode.Internal, $"node {self} failed to handle a {header.Kind} request; see that node's log")
            );
        }
        finally
        {
            payload.Release();
            connection.EndedCall();
        }
    }

    private void Reply(PeerConnection connection, in FrameHeader header, in PeerReply reply)
    {
        OutgoingFrame frame = new(FrameType.Reply, header.Kind, header.Correlation, reply.Head, reply.Body);
        long length = frame.PayloadLength;
        if (length > PeerLimits.MaxPayload(connection.Channel))
        {
            frame.Release();
            Log.MessageTooLarge(
                log,
                header.Kind,
                length,
                connection.Peer.Node,
                connection.Channel,
                PeerLimits.MaxPayload(connection.Channel)
            );
            string detail =
                $"the response of node {self} has {length} bytes; "
                + $"the limit of channel {connection.Channel} is {PeerLimits.MaxPayload(connection.Channel)}";
            Refuse(connection, header, new Error(ErrorCode.Internal, detail));
        }
        else if (!connection.TrySend(frame))
        {
            // The request was handled, so the error code must not imply otherwise.
            Refuse(
                connection,
                header,
                new Error(ErrorCode.OutcomeUnknown, $"node {self} handled the request, but its {connection.Channel} queue is full")
            );
        }
    }

    private static void Refuse(PeerConnection connection, in FrameHeader header, Error error) =>
        connection.TrySend(new OutgoingFrame(FrameType.Refusal, header.Kind, header.Correlation, PeerErrorPayload.Write(error)));
}
