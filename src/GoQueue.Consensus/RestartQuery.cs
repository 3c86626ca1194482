using System.Buffers;
using System.Collections.Concurrent;
using GoQueue.Consensus.State;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;

namespace GoQueue.Consensus;

/// <summary>A voter's response to a restarted voter (docs/internals/protocols/raft-messages.md).</summary>
/// <param name="LastEntry">The term and index of its last log entry.</param>
/// <param name="IsUnconfirmed">See <see cref="Metadata.Quorum.QuorumStatus.IsUnconfirmed"/>.</param>
internal readonly record struct VoterState((long Term, long Index) LastEntry, bool MayVote, bool IsUnconfirmed)
{
    /// <summary>Stands for a node that cannot be asked. It does not wait for other voters, so waiting for it would protect nothing.</summary>
    public static VoterState OfEarlierRelease => new((-1, -1), MayVote: true, IsUnconfirmed: false);

    /// <summary>The gaps among its applied entries. Null is the same as none.</summary>
    public IReadOnlyList<TermGap>? Gaps { get; init; }

    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(LastEntry.Term);
        to.WriteInt64(LastEntry.Index);
        to.WriteBoolean(MayVote);
        to.WriteBoolean(IsUnconfirmed);
        TermGap.Write(Gaps, to);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    public static VoterState? Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        VoterState state = new((from.ReadNumber(), from.ReadNumber()), from.ReadBoolean(), from.ReadBoolean());
        TermGap[] gaps = TermGap.Read(ref from);
        return from.IsBroken ? null : state with { Gaps = gaps.Length > 0 ? gaps : null };
    }
}

/// <summary>What the other voters reported before this node opened its log.</summary>
/// <param name="IsUnconfirmed">They have formed the quorum without this node, and still wait for it.</param>
/// <param name="LastTerm">The highest term among their last entries.</param>
public readonly record struct QuorumAtStart(bool IsUnconfirmed, long LastTerm)
{
    /// <summary>The gaps of the voter with the most recent log. Null is the same as none.</summary>
    internal IReadOnlyList<TermGap>? Gaps { get; init; }

    /// <summary>
    /// Returns true if the others may lack entries that this node stored as committed. The skipped terms show that even after the quorum
    /// is confirmed.
    /// </summary>
    internal bool HasStartedWithout(long ownLastTerm) => IsUnconfirmed || TermGap.IsBetween(ownLastTerm, LastTerm);
}

/// <summary>Asks other voters for their state after a restart.</summary>
public static class RestartQuery
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest delay of a start whose peers neither accept nor refuse connections.</summary>
    private static readonly TimeSpan LinkTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Queries the other voters. Call it before the log is opened, because applied entries cannot be undone.</summary>
    public static async Task<QuorumAtStart> DescribeQuorumAsync(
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
        ConcurrentBag<VoterState> states = [];
        await TaskWaiting.AllAsync(
            others.Select(async node =>
            {
                await links[node].CompletedAsync(LinkTimeout, time, cancellationToken);
                if (await AskAsync(peers, node, [], cancellationToken) is { } state)
                {
                    states.Add(state);
                }
            })
        );
        VoterState newest = states.Append(default).MaxBy(static state => state.LastEntry);
        return new(states.Any(static state => state.IsUnconfirmed), newest.LastEntry.Term) { Gaps = newest.Gaps };
    }

    /// <summary>Returns the voters without which the sender of a request starts.</summary>
    internal static NodeId[] ReadAbsent(ReadOnlySpan<byte> request) =>
        [
            .. System
                .Text.Encoding.UTF8.GetString(request)
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(static name => new NodeId(name)),
        ];

    /// <summary>Returns null if the node does not respond.</summary>
    /// <param name="absent">The voters without which this node starts; empty while it waits.</param>
    internal static async Task<VoterState?> AskAsync(
        IPeerTransport peers,
        NodeId node,
        NodeId[] absent,
        CancellationToken cancellationToken
    )
    {
        if (peers.LevelOf(node) < FeatureLevel.VerifiedRestarts)
        {
            return VoterState.OfEarlierRelease;
        }

        Result<SharedBuffer> reply = await peers.CallAsync(
            node,
            PeerMessageKind.QuorumRestart,
            PeerChannel.Control,
            SharedBuffer.CopyOf(System.Text.Encoding.UTF8.GetBytes(string.Join(',', absent))),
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
