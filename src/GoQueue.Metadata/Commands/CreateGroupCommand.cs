using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Metadata.Commands;

/// <summary>Makes a consumer group without members. Preconditions: no group has the id, or the name in any spelling of case.</summary>
/// <param name="Id">Never used before; drawn by the proposer.</param>
/// <param name="Created">The proposer's clock.</param>
public sealed record CreateGroupCommand(GroupId Id, string Name, GroupType Type, Assignor Assignor, GroupStart Start, UnixMillis Created) : MetadataCommand
{
    public GroupOrder Order { get; init; }

    public override Error? Validate()
    {
        if (GroupName.ValidateQualified(Name) is { } wrongName)
        {
            return wrongName;
        }

        bool fits = Id.Value != Guid.Empty && Enum.IsDefined(Type) && Enum.IsDefined(Assignor) && Enum.IsDefined(Start) && Enum.IsDefined(Order) && !Created.IsNone;
        return fits ? null : new Error(ErrorCode.InvalidArgument, $"group {Name} is inconsistent: {this}");
    }
}
