namespace GoQueue.Metadata.Groups;

/// <summary>Where a new group starts to consume. The numbers are part of the formats.</summary>
public enum GroupStart
{
    /// <summary>At the oldest retained message.</summary>
    Earliest = 0,

    /// <summary>At the messages published after the group is created.</summary>
    Latest = 1,
}
