namespace GoQueue.Metadata.Groups;

/// <summary>The partition assignment strategy of an exclusive group. The numbers are part of the formats.</summary>
public enum Assignor
{
    /// <summary>Balanced to within one partition, with the least movement.</summary>
    Sticky = 0,

    /// <summary>Contiguous partitions per topic, so that a member gets the same partition numbers of different topics.</summary>
    Range = 1,

    /// <summary>Round-robin across all topics.</summary>
    RoundRobin = 2,

    /// <summary>One active member gets all partitions. The oldest standby member takes over when it leaves.</summary>
    Single = 3,
}
