using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>Confirms a replica's leadership from its recent commits (ADR 0092). Not thread-safe.</summary>
public sealed class CommitProof(PartitionReplica replica)
{
    // The followers often lack the last append, so that one would not suffice.
    private (LeaderEpoch Epoch, Offset End, TimeSpan? At) last;
    private (LeaderEpoch Epoch, Offset End, TimeSpan? At) previous;

    /// <summary>Call before <see cref="PartitionReplica.LogAppended"/>, which lets the followers fetch the records.</summary>
    public void RecordAppend(Offset logEnd, TimeSpan now)
    {
        if (logEnd > replica.LogEnd)
        {
            (previous, last) = (last, (replica.Epoch, logEnd, now));
        }
    }

    /// <summary>
    /// Returns whether a commit proves that every replica still followed this leader after the time. Replicas outside the ISR count too,
    /// because an unclean or forced election can choose them.
    /// </summary>
    public bool WasFollowedAfter(LeaderEpoch epoch, TimeSpan time)
    {
        Offset stored = Offset.Min(replica.HighWatermark, new Offset(replica.LogEnd.Value - replica.LargestLag()));
        (LeaderEpoch appendedIn, Offset end, TimeSpan? at) = last.End <= stored ? last : previous;
        return replica.Role == ReplicaRole.Leader && replica.Epoch == epoch && appendedIn == epoch && end <= stored && at > time;
    }
}
