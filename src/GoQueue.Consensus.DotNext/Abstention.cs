using DotNext.Net.Cluster.Consensus.Raft;

namespace GoQueue.Consensus.DotNext;

/// <summary>Keeps DotNext in standby while this member must neither lead nor campaign.</summary>
internal sealed class Abstention
{
    private volatile bool isWanted;
    private bool hasCausedStandby;

    /// <summary>Thread-safe.</summary>
    public bool IsWanted
    {
        get => isWanted;
        set => isWanted = value;
    }

    /// <summary>Enters or leaves the standby. Calls must not overlap.</summary>
    public async Task ApplyAsync(RaftCluster raft, bool mayVote, CancellationToken cancellationToken)
    {
        if (isWanted && mayVote && raft.Members.Count > 1)
        {
            hasCausedStandby |= !raft.Standby && await raft.EnableStandbyModeAsync(cancellationToken);
        }
        else if (hasCausedStandby)
        {
            await raft.RevertToNormalModeAsync(cancellationToken);
            hasCausedStandby = false;
        }
    }
}
