using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>Changes a group's state other than its membership. Idempotent. Precondition: the group exists.</summary>
/// <param name="At">The time on the proposer's clock.</param>
public sealed record AlterGroupCommand(GroupId Id, GroupChange Change, UnixMillis At) : MetadataCommand
{
    public override Error? Validate() =>
        Id.Value != Guid.Empty && Enum.IsDefined(Change) && !At.IsNone
            ? null
            : new Error(ErrorCode.InvalidArgument, $"change {Change} of group {Id} at {At}");
}

/// <summary>A change to a group's state. The numbers are part of the stored format.</summary>
public enum GroupChange : byte
{
    /// <summary>Stops deliveries until the group is resumed.</summary>
    Pause = 1,

    Resume = 2,

    /// <summary>Marks the group as not idle because a non-member has read or committed.</summary>
    Use = 3,
}
