using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata;

/// <summary>Applies consumer group commands.</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome CreateGroup(CreateGroupCommand command, long version)
    {
        GroupRegistry groups = Image.GroupRegistry;
        if (CheckTenantOf(command.Name, GroupName.Validate(command.Name)) is { } foreign)
        {
            return new MetadataOutcome.Refused(foreign);
        }

        if (groups.SpellingOf(command.Name) is { } spelling)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                spelling == command.Name ? $"group {spelling} already exists" : GroupName.OtherCase(command.Name, spelling)
            );
        }

        if (groups.TryGet(command.Id, out GroupImage? other))
        {
            return Refused(ErrorCode.PreconditionFailed, $"the id {command.Id} belongs to group {other.Name}");
        }

        if (groups.Count >= GroupRegistry.MaxGroups)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"the cluster has reached the limit of {GroupRegistry.MaxGroups} groups and cannot create {command.Name}; delete "
                    + "unused groups"
            );
        }

        GroupImage group = new()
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
        };
        Image = Image with { Version = version, GroupRegistry = groups.Add(group) };
        return new MetadataOutcome.GroupChanged(group);
    }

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
