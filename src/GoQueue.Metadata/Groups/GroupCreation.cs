using GoQueue.Core;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Groups;

/// <summary>Checks the preconditions for a new group and builds its first image.</summary>
internal static class GroupCreation
{
    /// <param name="settings">Null unless the group is declared.</param>
    public static Result<GroupImage> Create(GroupRegistry groups, CreateGroupCommand command, GroupSettings? settings, long version)
    {
        if (groups.SpellingOf(command.Name) is { } spelling)
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                spelling == command.Name ? $"group {spelling} already exists" : GroupName.OtherCase(command.Name)
            );
        }

        if (groups.TryGet(command.Id, out GroupImage? other))
        {
            return new Error(ErrorCode.PreconditionFailed, $"the id {command.Id} belongs to group {other.Name}");
        }

        if (groups.Count >= GroupRegistry.MaxGroups)
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"the cluster has reached the limit of {GroupRegistry.MaxGroups} groups and cannot create {command.Name}; delete "
                    + "unused groups"
            );
        }

        return new GroupImage
        {
            Id = command.Id,
            Name = command.Name,
            Type = command.Type,
            Assignor = command.Assignor,
            Start = command.Start,
            Order = command.Order,
            Created = command.Created,
            LastUsed = command.Created,
            Version = version,
            Settings = settings,
        };
    }
}
