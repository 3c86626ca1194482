using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>Restores a soft-deleted topic. Preconditions: the topic is still retained, and the name is unused, ignoring case.</summary>
/// <param name="Name">The name of the restored topic.</param>
/// <param name="At">The time on the proposer's clock.</param>
public sealed record RestoreTopicCommand(TopicId Id, string Name, UnixMillis At) : MetadataCommand
{
    public override Error? Validate() =>
        TopicIds.Validate(Id)
        ?? TopicName.ValidateQualified(Name)
        ?? (At.IsNone ? new Error(ErrorCode.InvalidArgument, "the restore time is missing") : null);
}
