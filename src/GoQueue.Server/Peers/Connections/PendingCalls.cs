using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Connections;

/// <summary>A bounded table of one connection's pending calls, by correlation ID.</summary>
internal sealed class PendingCalls(NodeId peer)
{
    private readonly Lock gate = new();
    private readonly Dictionary<ulong, PeerCall> calls = [];
    private ulong last;
    private bool closed;

    public NodeId Peer { get; } = peer;

    public Result<PeerCall> Begin()
    {
        lock (gate)
        {
            if (closed)
            {
                return new Error(ErrorCode.Unreachable, $"the connection to {Peer} was lost");
            }

            if (calls.Count >= PeerLimits.MaxCallsInFlight)
            {
                return new Error(ErrorCode.Overloaded, $"{calls.Count} requests to {Peer} are already in flight");
            }

            PeerCall call = new(this, ++last);
            calls.Add(call.Correlation, call);
            return call;
        }
    }

    /// <summary>
    /// Removes a call, which the caller must then complete. Returns false if it was already removed, as with a late reply.
    /// </summary>
    public bool TryTake(ulong correlation, [NotNullWhen(true)] out PeerCall? call)
    {
        lock (gate)
        {
            return calls.Remove(correlation, out call);
        }
    }

    /// <summary>Fails all calls after a disconnect. Sent calls have an unknown outcome; unsent calls were certainly not handled.</summary>
    public void Close()
    {
        PeerCall[] rest;
        lock (gate)
        {
            closed = true;
            rest = [.. calls.Values];
            calls.Clear();
        }

        foreach (PeerCall call in rest)
        {
            call.Complete(
                call.WasSent
                    ? new Error(
                        ErrorCode.OutcomeUnknown,
                        $"the connection to {Peer} was lost before the response; the request may have taken effect"
                    )
                    : new Error(ErrorCode.Unreachable, $"the connection to {Peer} was lost before the request was sent")
            );
        }
    }
}
