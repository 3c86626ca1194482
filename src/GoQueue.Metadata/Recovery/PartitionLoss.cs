namespace GoQueue.Metadata.Recovery;

/// <summary>Whether a partition loses acknowledged messages when a cluster is recovered from one node.</summary>
public enum PartitionLoss
{
    /// <summary>The survivor was the only replica.</summary>
    None,

    /// <summary>The survivor's metadata shows it as in sync. It lacks messages only if the cluster kept running without it.</summary>
    NoneKnown,

    /// <summary>The survivor was out of sync, or the topic acknowledges messages before fsync.</summary>
    Possible,

    /// <summary>The survivor has no copy, so the partition restarts empty.</summary>
    All,
}
