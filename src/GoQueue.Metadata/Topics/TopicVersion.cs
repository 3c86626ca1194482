using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>A topic id and the image version of a change to it; sorted by version.</summary>
internal readonly record struct TopicVersion(long Version, TopicId Id) : IComparable<TopicVersion>
{
    public int CompareTo(TopicVersion other)
    {
        int byVersion = Version.CompareTo(other.Version);
        return byVersion != 0 ? byVersion : Id.CompareTo(other.Id);
    }
}
