using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using GoQueue.Consensus.Core;

namespace GoQueue.Consensus.DotNext;

/// <summary>Builds DotNext's configuration.</summary>
internal static class DotNextSetup
{
    public static RaftCluster.CustomTransportConfiguration Configure(
        MemberId self,
        PeerStreams streams,
        RaftOptions options,
        RaftEnvironment environment,
        bool mayVote
    ) =>
        new(MemberNames.EndPointOf(self), streams, streams)
        {
            ConfigurationStorage = null!, // In memory only: the log stores the membership.
            LowerElectionTimeout = (int)LowerTimeout(streams.Timeouts).TotalMilliseconds,
            UpperElectionTimeout = (int)options.ElectionTimeoutMax.TotalMilliseconds,
            RequestTimeout = options.ElectionTimeoutMax * 2 * ElectionTimeouts.MaxFactor, // PeerStreams applies the current timeout.
            ColdStart = false,
            Standby = !mayVote,
            IsLeaderLeaseEnabled = true,
            LoggerFactory = new QuietLogging(environment.Logger),
        };

    public static InMemoryClusterConfigurationStorage<EndPoint> StoreVoters(
        RaftCluster.CustomTransportConfiguration configuration,
        RaftConfiguration active
    )
    {
        InMemoryClusterConfigurationStorage<EndPoint> members =
            (InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage;
        InMemoryClusterConfigurationStorage<EndPoint>.Builder first = members.CreateInitialConfigurationBuilder();
        first.UnionWith(active.Voters.Select(voter => MemberNames.EndPointOf(MemberId.Of(voter))));
        first.Build();
        return members;
    }

    /// <summary>
    /// A member withholds its vote until its own timeout expires, so the latest timeout matters, not the earliest. The timeouts are drawn
    /// from the upper half of the usual range.
    /// </summary>
    public static TimeSpan LowerTimeout(ElectionTimeouts timeouts) => (timeouts.Min + timeouts.Max) / 2;

    /// <summary>Replaces the stored voters with those of the configuration entry at <paramref name="index"/>.</summary>
    public static async Task ReplaceVotersAsync(
        IClusterConfigurationStorage<EndPoint> members,
        IReadOnlyCollection<EndPoint> voters,
        long index,
        CancellationToken cancellationToken
    )
    {
        IClusterConfiguration<EndPoint> current = await members.LoadConfigurationAsync(cancellationToken);
        IClusterConfiguration<EndPoint> next = current;
        foreach (EndPoint gone in current.Members.Except(voters))
        {
            next = next.Remove(gone);
        }

        foreach (EndPoint voter in voters)
        {
            next = next.Add(voter);
        }

        await members.SaveConfigurationAsync(next, index, cancellationToken);
    }
}
