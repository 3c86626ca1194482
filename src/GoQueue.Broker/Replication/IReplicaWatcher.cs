namespace GoQueue.Broker.Replication;

/// <summary>
/// Receives the events of a locally led partition. Called on the partition loop or on the thread that advanced the high watermark, so it
/// must be fast.
/// </summary>
internal interface IReplicaWatcher
{
    /// <summary>Called after an append.</summary>
    void Appended();

    /// <summary>Called when the high watermark advances.</summary>
    void HighWatermarkMoved();

    /// <summary>Called when this node stops leading or closes the partition.</summary>
    void LeadershipEnded();
}
