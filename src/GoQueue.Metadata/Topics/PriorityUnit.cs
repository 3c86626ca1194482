namespace GoQueue.Metadata.Topics;

/// <summary>The unit that priority weights apply to.</summary>
public enum PriorityUnit
{
    Bytes = 0,
    Messages = 1,
}
