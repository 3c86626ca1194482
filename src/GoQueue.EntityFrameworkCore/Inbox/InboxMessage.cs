namespace GoQueue.EntityFrameworkCore;

/// <summary>Records that a group has processed a message.</summary>
public class InboxMessage
{
    /// <summary>A hash of the group and the message's identity.</summary>
    public virtual Guid Id { get; set; }

    /// <summary>When the handler's transaction began, in Unix milliseconds.</summary>
    public virtual long ProcessedAt { get; set; }
}
