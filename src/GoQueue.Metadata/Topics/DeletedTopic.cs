using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>A soft-deleted topic, which can be restored. Its partitions are closed and have no leaders.</summary>
/// <param name="Topic">The topic at the time of deletion, without leaders.</param>
/// <param name="Version">The image version of the deletion.</param>
/// <param name="DeletedAt">The deletion time, on the clock of the node that handled the request.</param>
/// <param name="KeptUntil">The time from which the topic may be permanently deleted.</param>
public sealed record DeletedTopic(TopicImage Topic, long Version, UnixMillis DeletedAt, UnixMillis KeptUntil)
{
    public string Name => Topic.Name;
}
