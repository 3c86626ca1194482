using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;

namespace GoQueue.Consensus;

/// <summary>A voter's response to a restarted voter (docs/internals/protocols/raft-messages.md).</summary>
/// <param name="LastEntry">The term and index of its last log entry.</param>
/// <param name="IsEstablished">It has known a leader since its process started, so its log is not an older copy.</param>
/// <param name="IsUnconfirmed">See <see cref="Metadata.Quorum.QuorumStatus.IsUnconfirmed"/>.</param>
internal readonly record struct VoterState((long Term, long Index) LastEntry, bool MayVote, bool IsEstablished, bool IsUnconfirmed)
{
    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(LastEntry.Term);
        to.WriteInt64(LastEntry.Index);
        to.WriteBoolean(MayVote);
        to.WriteBoolean(IsEstablished);
        to.WriteBoolean(IsUnconfirmed);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    public static VoterState? Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        VoterState state = new((from.ReadNumber(), from.ReadNumber()), from.ReadBoolean(), from.ReadBoolean(), from.ReadBoolean());
        return from.IsBroken ? null : state;
    }
}

/// <summary>Asks other voters for their state after a restart.</summary>
public static class RestartQuery
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest delay of a start whose peers neither accept nor refuse connections.</summary>
    private static readonly TimeSpan LinkTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns true if other voters have formed the quorum without waiting for this node. They may lack entries that this node stored as
    /// committed. Call it before the log is opened, because applied entries cannot be undone.
    /// </summary>
    public static async Task<bool> FindUnconfirmedQuorumAsync(
        IPeerTransport peers,
        IReadOnlyCollection<NodeId> others,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        Dictionary<NodeId, TaskCompletionSource> links = others.ToDictionary(
            static node => node,
            static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        peers.OnLinkChange(change => links.GetValueOrDefault(change.Peer)?.TrySetResult());
        bool isFound = false;
        await TaskWaiting.AllAsync(
            others.Select(async node =>
            {
                await links[node].CompletedAsync(LinkTimeout, time, cancellationToken);
                if (await AskAsync(peers, node, cancellationToken) is { IsUnconfirmed: true })
                {
                    isFound = true;
                }
            })
        );
        return isFound;
    }

    /// <summary>Returns null if the node does not respond. A node of an earlier release does not wait, so it counts as established.</summary>
    internal static async Task<VoterState?> AskAsync(IPeerTransport peers, NodeId node, CancellationToken cancellationToken)
    {
        if (peers.LevelOf(node) < FormatLevel.Three)
        {
            return new VoterState(default, MayVote: true, IsEstablished: true, IsUnconfirmed: false);
        }

        Result<SharedBuffer> reply = await peers.CallAsync(
            node,
            PeerMessageKind.QuorumRestart,
            PeerChannel.Control,
            SharedBuffer.CopyOf([]),
            CallTimeout,
            cancellationToken
        );
        if (!reply.TryGet(out SharedBuffer? bytes, out _))
        {
            return null;
        }

        using (bytes)
        {
            return VoterState.Decode(bytes.Span);
        }
    }
}
