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
}
