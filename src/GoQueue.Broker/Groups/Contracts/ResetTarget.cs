using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>The target of an offset reset.</summary>
public abstract record ResetTarget
{
    private ResetTarget() { }

    public sealed record Earliest : ResetTarget;

    public sealed record Latest : ResetTarget;

    public sealed record ToOffset(Offset Offset) : ResetTarget;

    /// <summary>The first message at or after the time; the end when there is none.</summary>
    public sealed record ToTime(UnixMillis Time) : ResetTarget;

    /// <summary>Removes the offset, as if the group had never read the partition.</summary>
    public sealed record Unread : ResetTarget;
}
