namespace GoQueue.Metadata.Quorum;

/// <summary>
/// The Raft implementation of the metadata quorum. It is set when the cluster forms and is the same on all nodes. The numbers are stored in
/// the genesis.
/// </summary>
public enum MetadataEngine : byte
{
    /// <summary>GoQueue's built-in Raft.</summary>
    Builtin = 0,

    /// <summary>The Raft of DotNext.Net.Cluster, running on GoQueue's log.</summary>
    DotNext = 1,
}
