using System.Collections.Concurrent;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Threading;
using GoQueue.Core.Peers;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Starts an election before the election timeout when the leader's peer port refuses connections. A slow or paused leader still accepts
/// connections, so load never triggers an early election. The pre-vote succeeds only if a majority has lost the leader.
/// </summary>
/// <remarks>
/// All voters detect the failure at the same time. To avoid a split vote, they campaign in consecutive time slots, in node id order. A
/// voter whose log is incomplete loses the pre-vote, and the next voter follows. After one election timeout, DotNext's timer takes over.
/// </remarks>
internal sealed class EarlyElection(RaftCluster cluster, RaftOptions options, RaftEnvironment environment)
{
    private readonly ElectionTimer timer = new(cluster);
    private readonly ConcurrentDictionary<string, bool> isRefusing = new(StringComparer.Ordinal);
    private readonly AsyncAutoResetEvent refused = new(initialState: false);

    /// <summary>Long enough for a pre-vote, the candidate's fsync and its vote request.</summary>
    private TimeSpan Slot => options.LinkLossDelay * 4;

    private long Term => cluster.AuditTrail.Term;

    /// <summary>Watches the link to the leader until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.LeaseReads || environment.Peers is not { } peers)
        {
            return;
        }

        peers.OnLinkChange(change =>
        {
            isRefusing[change.Peer.Value] = change.State == PeerLinkState.Refused;
            if (change.State == PeerLinkState.Refused)
            {
                refused.Set();
            }
        });
        try
        {
            while (true)
            {
                await refused.WaitAsync(cancellationToken);
                if (cluster.Leader is { } leader && IsDown(leader))
                {
                    string node = NodeOf(leader);
                    QuorumLog.EarlyElection(environment.Logger, node);
                    await ReplaceAsync(leader, cancellationToken);
                }
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // Closing.
        }
    }

    private async Task ReplaceAsync(RaftClusterMember leader, CancellationToken cancellationToken)
    {
        string[] candidates = [.. cluster.Members.Where(member => !IsDown(member)).Select(NodeOf).Order(StringComparer.Ordinal)];
        if (!candidates.Contains(environment.Node.Value, StringComparer.Ordinal))
        {
            return;
        }

        long term = Term;
        timer.ForgetLeaderContact();

        // Give the other voters time to detect the failure.
        await Task.Delay(options.LinkLossDelay / 2, environment.Time, cancellationToken);
        for (int slot = 0; Slot * slot < options.ElectionTimeoutMax && IsDown(leader) && (cluster.Leader ?? leader) == leader; slot++)
        {
            // If the term has advanced since the previous slot, an election is in progress and gets this slot to complete.
            if (Term == term)
            {
                timer.ForgetLeaderContact(); // The leader's last message may have been processed after the refusal.
                if (candidates[slot % candidates.Length] == environment.Node.Value)
                {
                    await timer.ExpireAsync(cancellationToken);
                }
            }

            term = Term;
            await Task.Delay(Slot, environment.Time, cancellationToken);
        }
    }

    private bool IsDown(RaftClusterMember member) => isRefusing.GetValueOrDefault(NodeOf(member));

    private static string NodeOf(RaftClusterMember member) => MemberNames.MemberOf(member.EndPoint)!.Value.Node.Value;
}
