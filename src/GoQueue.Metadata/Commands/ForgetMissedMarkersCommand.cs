using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Clears a restored topic's missed transaction markers after its partitions have received them. Precondition: the topic was not deleted
/// again.
/// </summary>
/// <param name="ExpectedVersion">The expected topic version.</param>
public sealed record ForgetMissedMarkersCommand(TopicId Id, long ExpectedVersion) : MetadataCommand
{
    public override Error? Validate() => TopicIds.Validate(Id);
}
