using GoQueue.Storage.Directories;

namespace GoQueue.Consensus.DotNext;

/// <summary>Opens the metadata log of a cluster whose quorum runs on DotNext's Raft (ADR 0027).</summary>
public static class DotNextQuorum
{
    /// <summary>
    /// Like <see cref="RaftMetadataLog.Open"/>, but uses DotNext for elections and replication. The directory, proposal numbers, snapshots
    /// and higher layers are the same. Either engine can continue from the other's files, provided that all members switch together.
    /// </summary>
    public static RaftMetadataLog Open(ILogDirectory directory, Genesis genesis, RaftOptions options, RaftEnvironment environment) =>
        RaftMetadataLog.OpenWith(
            (start, wake) => new DotNextCore(start, options, environment, wake),
            directory,
            genesis,
            options,
            environment
        );
}
