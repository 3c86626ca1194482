using GoQueue.Core;
using GoQueue.Replication;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Admits one partition's writes to the disk, and tracks whether the last write found it full. Used by the partition loop.</summary>
internal sealed class PartitionDisk(TopicPartition partition, BrokerEnvironment environment)
{
    private long acquired;
    private Error? rejection;
    private volatile bool wasFull;

    /// <summary>Whether the last write failed for lack of space. A follower reports this to the leader. Thread-safe.</summary>
    public bool WasFull => wasFull;

    /// <summary>Whether this node or another one has reached its reserve.</summary>
    public bool IsAnyNodeFull => environment.Disk.IsFull || environment.FullPeers().Count > 0;

    /// <summary>
    /// Returns null if the leader may append new messages. A rejection lasts until <see cref="EndTurn"/>, so that a small batch does not
    /// overtake a rejected one.
    /// </summary>
    public Error? Admit(long bytes, SynchronizedReplica replica)
    {
        if (rejection is null && environment.FullPeers() is { Count: > 0 } full)
        {
            rejection = CheckFollowers(replica.Status.View, full);
        }

        if (rejection is null && environment.Disk.TryAcquire(bytes))
        {
            acquired += bytes;
            return null;
        }

        return rejection ??= Full(replica.Self);
    }

    /// <exception cref="DiskFullException">A follower may not store this many bytes.</exception>
    public void AdmitReplicated(long bytes)
    {
        if (!environment.Disk.AllowsReplication(bytes))
        {
            throw new DiskFullException($"partition {partition}");
        }
    }

    /// <summary>Logs a full disk once per occurrence, so that retries do not fill the remaining space with log lines.</summary>
    public void WriteFailed(DiskFullException full)
    {
        if (!wasFull)
        {
            wasFull = true;
            Log.DiskFull(environment.Logger, full, partition);
        }
    }

    public void Written()
    {
        Release();
        if (wasFull)
        {
            wasFull = false;
            Log.RoomAgain(environment.Logger, partition);
        }
    }

    public void EndTurn()
    {
        Release();
        rejection = null;
    }

    /// <summary>
    /// Rejects messages that would push required followers out of the ISR. Below its minimum ISR size, a partition could not commit
    /// acknowledgements either.
    /// </summary>
    private static Error? CheckFollowers(PartitionView view, NodeList full)
    {
        int withSpace = 0;
        NodeId? blocked = null;
        for (int i = 0; i < view.Replicas.Count; i++)
        {
            if (view.Replicas[i] is { IsInSync: true, Node: var node })
            {
                blocked = full.Contains(node) ? node : blocked;
                withSpace += full.Contains(node) ? 0 : 1;
            }
        }

        return blocked is { } follower && withSpace < view.EffectiveMinInSync ? Full(follower) : null;
    }

    private static Error Full(NodeId node) =>
        new(ErrorCode.DiskFull, $"the disk of node {node} is full: delete messages, shorten the retention or enlarge the disk");

    private void Release()
    {
        if (acquired > 0)
        {
            environment.Disk.Release(acquired);
            acquired = 0;
        }
    }
}
