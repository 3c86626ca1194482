using GoQueue.History.Events;

namespace GoQueue.History.Checking.Facts;

/// <summary>A purge that took effect or may take effect, between two event indexes.</summary>
/// <param name="Ended">The maximum value if the outcome is unknown.</param>
internal sealed record RecordedPurge(PurgeValue Target, long Began, long Ended)
{
    public bool Affects(string topic, string group) => Target.Topic == topic && (Target.Group ?? group) == group;
}
