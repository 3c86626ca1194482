namespace GoQueue.Metadata.Groups;

/// <summary>A group's ordering guarantee across concurrent consumers and redeliveries. The numbers are part of the formats.</summary>
public enum GroupOrder
{
    /// <summary>No ordering: a redelivered message does not block others.</summary>
    None = 0,

    /// <summary>Per-key ordering: later messages of a key wait while earlier ones are in flight (Q15).</summary>
    Key = 1,
}
