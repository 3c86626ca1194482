using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Commands;

/// <summary>Brings a deleted topic back. Preconditions: it is kept still, and the name is free in any spelling of case.</summary>
/// <param name="Name">The one that it has from now on.</param>
/// <param name="At">The proposer's clock.</param>
public sealed record RestoreTopicCommand(TopicId Id, string Name, UnixMillis At) : MetadataCommand
{
    public override Error? Validate() =>
        TopicIds.Validate(Id) ?? TopicName.ValidateQualified(Name) ?? (At.IsNone ? new Error(ErrorCode.InvalidArgument, "the restore time is missing") : null);
}
