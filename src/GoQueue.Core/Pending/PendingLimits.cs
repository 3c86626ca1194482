namespace GoQueue.Core;

/// <summary>An immutable, thread-safe snapshot of the limits that determine which entries of a component are obsolete.</summary>
/// <param name="isGone">Returns whether an entry is obsolete, given its key and a limit.</param>
/// <param name="limit">The component's current limit.</param>
/// <param name="before">
/// Higher limits that apply to older seals because the component has since moved its limit back. Each applies up to its seal. They are
/// ordered oldest first, so the limits decrease.
/// </param>
public sealed class PendingLimits(
    Func<PendingKey, PendingKey, bool> isGone,
    PendingKey limit,
    params (long Seals, PendingKey Limit)[] before
)
{
    /// <summary>Whether different seals have different limits.</summary>
    public bool DifferBySeal => before.Length > 0;

    /// <summary>Returns the limit that applies to the entries of a seal.</summary>
    public PendingKey Of(long seal)
    {
        foreach ((long seals, PendingKey its) in before)
        {
            if (seal <= seals)
            {
                return its;
            }
        }

        return limit;
    }

    public bool IsGone(long seal, PendingKey key) => isGone(key, Of(seal));
}
