using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata;

/// <summary>Applies consumer group commands.</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome CreateGroup(CreateGroupCommand command, long version, GroupSettings? settings = null)
    {
        GroupRegistry groups = Image.GroupRegistry;
        if (CheckTenantOf(command.Name, GroupName.Validate(command.Name)) is { } foreign)
        {
            return new MetadataOutcome.Refused(foreign);
        }

        if (!GroupCreation.Create(groups, command, settings, version).TryGet(out GroupImage? group, out Error error))
        {
            return new MetadataOutcome.Refused(error);
        }

        Image = Image with { Version = version, GroupRegistry = groups.Add(group) };
        return new MetadataOutcome.GroupChanged(group);
    }

    private MetadataOutcome DeclareGroup(DeclareGroupCommand command, long version) =>
        command.ExpectedVersion == 0 ? CreateGroup(command.Group, version, command.Settings)
        : Image.TryGetGroup(command.Group.Id, out GroupImage? group)
        && (group.Version, group.Type) == (command.ExpectedVersion, command.Group.Type)
            ? Store(group with { Settings = command.Settings, Version = version })
        : Refused(ErrorCode.PreconditionFailed, $"group {command.Group.Name} was changed concurrently; retry");

    private MetadataOutcome DeleteGroup(DeleteGroupCommand command, long version)
    {
        if (!Image.TryGetGroup(command.Id, out GroupImage? group))
        {
            return UnknownGroup(command.Id);
        }

        if (group.Members.Count > 0)
        {
            return Refused(ErrorCode.GroupNotEmpty, $"group {group.Name} has {group.Members.Count} members");
        }

        if (group.Version != command.ExpectedVersion)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"group {group.Name} is at version {group.Version}, the deletion was based on {command.ExpectedVersion}"
            );
        }

        Image = Image with { Version = version, GroupRegistry = Image.GroupRegistry.Remove(group) };
        return new MetadataOutcome.GroupDeleted(group);
    }

    private MetadataOutcome AlterGroup(AlterGroupCommand command, long version)
    {
        if (!Image.TryGetGroup(command.Id, out GroupImage? before))
        {
            return UnknownGroup(command.Id);
        }

        GroupImage after = command.Change switch
        {
            GroupChange.Pause => before with { IsPaused = true },
            GroupChange.Resume => before with { IsPaused = false },
            GroupChange.Use => before with { LastUsed = command.At > before.LastUsed ? command.At : before.LastUsed },
            _ => throw new InvariantViolationException($"group change {command.Change} has no rule"),
        };
        return after.IsPaused == before.IsPaused && after.LastUsed == before.LastUsed
            ? new MetadataOutcome.GroupChanged(before)
            : Store(after with { Version = version });
    }

    private MetadataOutcome RebalanceGroup(RebalanceGroupCommand command, long version)
    {
        if (!Image.TryGetGroup(command.Id, out GroupImage? before))
        {
            return UnknownGroup(command.Id);
        }

        foreach (TopicAssignment topic in command.Topics)
        {
            int known = Image.TryGetTopic(topic.Id, out TopicImage? image) ? image.Partitions.Count : 0;
            if (topic.PartitionCount > known)
            {
                return Refused(
                    ErrorCode.PreconditionFailed,
                    $"topic {topic.Name} has {known} partitions, group {before.Name} was to read {topic.PartitionCount}"
                );
            }
        }

        return GroupRules.Next(before, command, version).TryGet(out GroupImage? after, out Error error)
            ? Store(after)
            : new MetadataOutcome.Refused(error);
    }

    private MetadataOutcome.GroupChanged Store(GroupImage after)
    {
        Image = Image with { Version = after.Version, GroupRegistry = Image.GroupRegistry.Replace(after) };
        return new MetadataOutcome.GroupChanged(after);
    }

    private static MetadataOutcome.Refused UnknownGroup(GroupId id) => Refused(ErrorCode.UnknownGroup, $"no group has the id {id}");
}
