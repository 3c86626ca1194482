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
/// A voter also campaigns after it has rejected a candidate. DotNext restarts the voter's timer at each vote request, so a candidate that
/// passes the pre-vote but cannot win would otherwise keep the voter from ever campaigning.
/// </remarks>
internal sealed class EarlyElection(RaftCluster cluster, ElectionTimer timer, RaftOptions options, RaftEnvironment environment)
{
    private readonly ConcurrentDictionary<string, bool> isRefusing = new(StringComparer.Ordinal);
    private readonly AsyncAutoResetEvent woken = new(initialState: false);
    private volatile RaftClusterMember? lastLeader;
    private volatile bool isReplacing;
    private volatile bool hasAbstained; // from voting in the current term
    private bool hasRefusal;
    private long votes;

    /// <summary>Long enough for a pre-vote, the candidate's fsync and its vote request.</summary>
    private TimeSpan Slot => options.LinkLossDelay * 4;

    /// <summary>Increases with each new term and each vote of this member.</summary>
    private long Progress => cluster.AuditTrail.Term + Interlocked.Read(ref votes);

    /// <summary>The latest leader, if it refuses connections. A vote request clears DotNext's own record of the leader.</summary>
    private RaftClusterMember? FailedLeader => (cluster.Leader ?? lastLeader) is { } leader && IsDown(leader) ? leader : null;

    /// <summary>False for a deposed leader, which DotNext still reports as its own leader.</summary>
    private bool FollowsReachableLeader => cluster.Leader is { IsRemote: true } leader && !IsDown(leader);

    private bool IsUndecided => hasAbstained && !FollowsReachableLeader;

    /// <summary>Watches the link to the leader until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.LeaseReads || environment.Peers is not { } peers)
        {
            return;
        }

        ((DotNextLogAdapter)cluster.AuditTrail).OnVote += OnVote;
        ((DotNextLogAdapter)cluster.AuditTrail).OnHigherTerm = () =>
        {
            hasAbstained = true;
            woken.Set();
        };
        cluster.LeaderChanged += (_, leader) => lastLeader = leader ?? lastLeader;
        peers.OnLinkChange(change =>
        {
            isRefusing[change.Peer.Value] = change.State == PeerLinkState.Refused;
            if (change.State == PeerLinkState.Refused)
            {
                Volatile.Write(ref hasRefusal, true);
                woken.Set();
            }
        });
        try
        {
            while (true)
            {
                await woken.WaitAsync(cancellationToken);
                if (Interlocked.Exchange(ref hasRefusal, false) && FailedLeader is { } leader)
                {
                    string node = NodeOf(leader);
                    QuorumLog.EarlyElection(environment.Logger, node);
                    isReplacing = true;
                    await ReplaceAsync(leader, cancellationToken);
                    isReplacing = false;
                }
                else if (IsUndecided)
                {
                    await SucceedRejectedCandidateAsync(cancellationToken);
                }
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // Closing.
        }
    }

    /// <summary>
    /// Called when this member votes, for itself or for another candidate. It then rejects pre-votes for at least one slot, so that the
    /// next candidate does not depose the winner.
    /// </summary>
    private void OnVote()
    {
        hasAbstained = false;
        if (isReplacing)
        {
            Interlocked.Increment(ref votes);
            timer.RecordLeaderContact();
        }
    }

    /// <summary>The candidate gets one slot to win with the other votes.</summary>
    private async Task SucceedRejectedCandidateAsync(CancellationToken cancellationToken)
    {
        long term = cluster.AuditTrail.Term;
        await Task.Delay(Slot, environment.Time, cancellationToken);
        if (IsUndecided && cluster.AuditTrail.Term == term)
        {
            await timer.ExpireAsync(cancellationToken);
        }
    }

    /// <summary>Continues after a new leader appears, because a late candidate can depose it without being able to win.</summary>
    private async Task ReplaceAsync(RaftClusterMember failed, CancellationToken cancellationToken)
    {
        string[] candidates = [.. cluster.Members.Where(member => !IsDown(member)).Select(NodeOf).Order(StringComparer.Ordinal)];
        if (!candidates.Contains(environment.Node.Value, StringComparer.Ordinal))
        {
            return;
        }

        long progress = Progress;
        timer.ForgetLeaderContact();

        // Give the other voters time to detect the failure.
        await Task.Delay(options.LinkLossDelay / 2, environment.Time, cancellationToken);
        for (int slot = 0; Slot * slot < options.ElectionTimeoutMax && IsDown(failed) && (FailedLeader ?? failed) == failed; slot++)
        {
            // An election that is in progress gets this slot to complete.
            if (Progress == progress && timer.IsFollower)
            {
                timer.ForgetLeaderContact(); // The leader's last message may have been processed after the refusal.
                if (candidates[slot % candidates.Length] == environment.Node.Value && !FollowsReachableLeader)
                {
                    await timer.ExpireAsync(cancellationToken);
                }
            }

            progress = Progress;
            await Task.Delay(Slot, environment.Time, cancellationToken);
        }
    }

    private bool IsDown(RaftClusterMember member) => isRefusing.GetValueOrDefault(NodeOf(member));

    private static string NodeOf(RaftClusterMember member) => MemberNames.MemberOf(member.EndPoint)!.Value.Node.Value;
}
