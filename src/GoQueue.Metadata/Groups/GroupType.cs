namespace GoQueue.Metadata.Groups;

/// <summary>How a group shares partitions. The numbers are part of the formats.</summary>
public enum GroupType
{
    /// <summary>Each partition belongs to one member at a time, which reads it in order.</summary>
    Exclusive = 0,

    /// <summary>Every consumer leases messages from every partition.</summary>
    Shared = 1,
}
