namespace GoQueue.Broker.PartitionLoops;

/// <summary>Actions that the caller must perform outside the lock after updating a <see cref="SynchronizedReplica"/>.</summary>
[Flags]
internal enum ReplicaEffects
{
    None = 0,

    /// <summary>The high watermark or the start moved: wake the readers and the sessions of followers.</summary>
    HasMoved = 1,

    /// <summary>An ISR change must be proposed to the metadata quorum (<see cref="SynchronizedReplica.TakeProposal"/>).</summary>
    HasProposal = 2,
}
