using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Lets a voter without a leader find out that it has become a learner. DotNext replicates only to voters, so a member that was down during
/// its demotion, or that returns with an older disk, would otherwise wait for entries forever.
/// </summary>
internal sealed class DemotionCheck
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long learnerAt;

    /// <summary>A committed index at which this member is a learner; 0 if none is known. Thread-safe.</summary>
    public long LearnerAt => Volatile.Read(ref learnerAt);

    private static ReadOnlySpan<byte> Query => [0];

    public static bool IsQuery(ReadOnlySpan<byte> request) => request.SequenceEqual(Query);

    /// <param name="index">The responder's commit index if the caller is a learner, otherwise 0.</param>
    public static PeerReply Reply(long index)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(index);
        return new PeerReply(SharedBuffer.CopyOf(to.WrittenSpan));
    }

    /// <summary>Queries the nodes that <paramref name="targets"/> returns, once a second, until cancellation.</summary>
    public async Task RunAsync(RaftEnvironment environment, Func<NodeId[]> targets, CancellationToken cancellationToken)
    {
        try
        {
            while (environment.Peers is { } peers)
            {
                await Task.Delay(Interval, environment.LoopTimers, cancellationToken);
                foreach (NodeId node in targets().Where(target => target != environment.Node))
                {
                    await AskAsync(peers, node, cancellationToken);
                }
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // Closing.
        }
    }

    private async Task AskAsync(IPeerTransport peers, NodeId node, CancellationToken cancellationToken)
    {
        Result<SharedBuffer> reply = await peers.CallAsync(
            node,
            PeerMessageKind.RaftFollow,
            PeerChannel.Bulk,
            SharedBuffer.CopyOf(Query),
            Interval,
            cancellationToken
        );
        if (!reply.TryGet(out SharedBuffer? bytes, out _))
        {
            return;
        }

        using (bytes)
        {
            Volatile.Write(ref learnerAt, Math.Max(LearnerAt, ReadIndex(bytes.Span)));
        }
    }

    private static long ReadIndex(ReadOnlySpan<byte> reply)
    {
        FieldReader from = new(reply);
        long index = from.ReadNumber();
        return from.IsAtEnd ? index : 0;
    }
}
