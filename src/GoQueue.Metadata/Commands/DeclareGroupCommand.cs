using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Metadata.Commands;

/// <summary>Creates a declared group, or replaces the settings of an existing group.</summary>
/// <param name="Group">The group to create. Of an existing group, only the id and the type are used.</param>
/// <param name="ExpectedVersion">The version of the existing group; 0 creates the group.</param>
public sealed record DeclareGroupCommand(CreateGroupCommand Group, long ExpectedVersion, GroupSettings Settings) : MetadataCommand
{
    public override Error? Validate() =>
        ExpectedVersion < 0
            ? new Error(ErrorCode.InvalidArgument, $"the expected version {ExpectedVersion} is negative")
            : Group.Validate() ?? Settings.Validate(Group.Type);
}
