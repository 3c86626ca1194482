using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>Deletes a group. Preconditions: it has no members and has the expected version.</summary>
public sealed record DeleteGroupCommand(GroupId Id, long ExpectedVersion) : MetadataCommand
{
    public override Error? Validate() =>
        Id.Value != Guid.Empty && ExpectedVersion > 0
            ? null
            : new Error(ErrorCode.InvalidArgument, $"the deletion of group {Id} at version {ExpectedVersion} names no group");
}
