namespace GoQueue.Metadata.Events;

/// <summary>The type of a cluster event.</summary>
public enum ClusterEventKind : byte
{
    /// <summary>A replica outside ISR and ELR became the leader because the topic allows it.</summary>
    UncleanElection = 1,

    /// <summary>A replica outside the ISR and ELR became the leader because an operator forced the election.</summary>
    ForcedElection = 2,

    /// <summary>
    /// The last replica of a topic that acknowledges before fsync restarted after an unclean shutdown. It stays eligible because no replica
    /// has more data, but its unflushed records may be lost.
    /// </summary>
    LastReplicaUnclean = 3,

    /// <summary>The last replica restarted with a different disk. It has lost all records, and the partition has no leader.</summary>
    LastReplicaLost = 4,

    /// <summary>A restarted replica became the leader, although no second log confirmed that it has every committed record.</summary>
    UnverifiedElection = 5,

    /// <summary>A replica truncated records that may have been committed, or the only eligible replica lacks them.</summary>
    RecordsLost = 6,

    /// <summary>A voter truncated metadata changes that may have been committed. The event has no partition.</summary>
    MetadataLost = 7,
}
