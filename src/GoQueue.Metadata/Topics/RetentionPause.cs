using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>The time that a restored topic spent soft-deleted, which does not count towards retention.</summary>
/// <param name="Millis">The total duration.</param>
/// <param name="Until">When the topic was last restored.</param>
public readonly record struct RetentionPause(long Millis, UnixMillis Until)
{
    /// <summary>
    /// Returns the time to use for retention checks. The pause is subtracted until messages published since the restore could expire; from
    /// then on the real time applies.
    /// </summary>
    /// <param name="retentionMillis">The retention time; -1 for unlimited.</param>
    public UnixMillis TimeFor(UnixMillis now, long retentionMillis) =>
        Millis > 0 && now.Value - retentionMillis < Until.Value ? new UnixMillis(Math.Max(0, now.Value - Millis)) : now;
}
