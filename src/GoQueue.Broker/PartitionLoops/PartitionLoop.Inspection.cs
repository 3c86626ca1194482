using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Replication;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Accessors that let the simulator inspect the partition between turns.</summary>
internal sealed partial class PartitionLoop
{
    public PartitionReplica Replica => Synchronized.Replica;

    public PartitionState State => fold.State;

    /// <summary>All records below this offset are fsynced locally, regardless of replication state.</summary>
    public Offset FlushedOffset => partitionLog.FlushedOffset;

    public Offset EndOffset => partitionLog.EndOffset;

    /// <summary>
    /// False until a rebuilt log reaches the leader's snapshot. Until then, the state lacks the effects of deleted records.
    /// </summary>
    public bool HasWholeState => fold.IsComplete;

    public bool HasFailed => failed;

    /// <summary>Whether the partition has failed or is closed, so that it serves no reads.</summary>
    public bool HasEnded => failed || closed;

    /// <summary>Reads stored records regardless of replication state.</summary>
    public LogRead ReadStored(Offset from, Offset upTo) => partitionLog.Read(from, upTo, 1 << 20);
}
