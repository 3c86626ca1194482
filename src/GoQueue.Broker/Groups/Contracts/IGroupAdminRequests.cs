using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <summary>Declares consumer groups. Thread-safe; any node serves the requests.</summary>
public interface IGroupAdminRequests
{
    /// <summary>
    /// Creates a group or changes its settings, and fixes its start position in every partition of the topics that it gains. Writes nothing
    /// if the settings are unchanged. Errors: InvalidGroupName, InvalidTopicName, InvalidConfiguration, UnknownTopic, UnknownGroup,
    /// GroupAlreadyExists, GroupTypeMismatch, PreconditionFailed, MetadataUnavailable, and those of an unavailable partition.
    /// </summary>
    ValueTask<Result<GroupImage>> DeclareAsync(DeclareGroupRequest request, CancellationToken cancellationToken);

    /// <summary>Gives a declared group an offset in each of the partitions in which it has none. Does nothing for other groups.</summary>
    /// <param name="lookBack">Returns how far in the past to start, or null to leave the group's own start position in effect.</param>
    ValueTask<Error> InitializeOffsetsAsync(
        string group,
        IReadOnlyCollection<TopicPartition> partitions,
        Func<GroupSettings, TimeSpan?> lookBack,
        CancellationToken cancellationToken
    );
}
