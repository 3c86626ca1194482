using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Where a group is to go on.</summary>
public abstract record ResetTarget
{
    private ResetTarget()
    {
    }

    public sealed record Earliest : ResetTarget;

    public sealed record Latest : ResetTarget;

    public sealed record ToOffset(Offset Offset) : ResetTarget;

    /// <summary>The first message at or after the time; the end when there is none.</summary>
    public sealed record ToTime(UnixMillis Time) : ResetTarget;

    /// <summary>Nowhere: as if it had never read there.</summary>
    public sealed record Unread : ResetTarget;
}
