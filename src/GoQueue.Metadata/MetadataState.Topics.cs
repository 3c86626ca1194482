using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata;

/// <summary>Applies topic commands.</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome CreateTopic(CreateTopicCommand command, long version)
    {
        if (
            (
                CheckTenantOf(command.Name, TopicName.Validate(command.Name))
                ?? CheckTopicId(command.Id)
                ?? Image.Registry.CheckAdd(command.Name, command.Partitions.Count)
                ?? (command.Settings.IsSnsLog ? null : CheckTopicQuotas(command.Name, command.Creator, 1, command.Partitions.Count))
                ?? CheckPlacement(command.Partitions, command.Settings)
            ) is
            { } rejection
        )
        {
            return new MetadataOutcome.Refused(rejection);
        }

        TopicImage topic = new()
        {
            Id = command.Id,
            Name = command.Name,
            Settings = command.Settings,
            Partitions = command.Partitions,
            Version = version,
            LastChange = version,
            FlushedSince = command.Settings.FlushMode == TopicFlushMode.Flush ? 0 : -1,
            Created = command.Created,
            Creator = command.Creator,
        };
        Image = Image with { Version = version, Registry = Image.Registry.Add(topic) };
        return new MetadataOutcome.TopicCreated(topic);
    }

    private Error? CheckTopicId(TopicId id) =>
        Image.TryGetTopic(id, out TopicImage? other) ? new Error(ErrorCode.TopicAlreadyExists, $"the id {id} belongs to topic {other.Name}")
        : Image.IsDeleted(id) ? new Error(ErrorCode.TopicAlreadyExists, $"the id {id} belonged to a topic that was deleted")
        : null;

    private MetadataOutcome AlterTopic(AlterTopicCommand command, long version)
    {
        if (!Image.TryGetTopic(command.Id, out TopicImage? before))
        {
            return UnknownTopic(command.Id);
        }

        if (before.Version != command.ExpectedVersion)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"topic {before.Name} is at version {before.Version}, the change was based on {command.ExpectedVersion}"
            );
        }

        if (
            command.Settings.MinInSyncReplicas > before.Settings.MinInSyncReplicas
            && CheckPlacement(before.Partitions, command.Settings) is { } rejection
        )
        {
            return new MetadataOutcome.Refused(rejection);
        }

        TopicImage after = before.With(command.Settings, version);
        Image = Image with { Version = version, Registry = Image.Registry.Replace(after, []) };
        return new MetadataOutcome.TopicAltered(after);
    }

    private MetadataOutcome AddPartitions(AddPartitionsCommand command, long version)
    {
        if (!Image.TryGetTopic(command.Topic, out TopicImage? before))
        {
            return UnknownTopic(command.Topic);
        }

        int count = before.Partitions.Count;
        if (before.Version != command.ExpectedVersion || command.Added[0].Index.Value != count)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"topic {before.Name} is at version {before.Version} with {count} partitions, the change was based on {command.ExpectedVersion}"
            );
        }

        if (PartitionLayout.ValidateCount(count + command.Added.Count) is { } tooMany)
        {
            return new MetadataOutcome.Refused(tooMany);
        }

        if (Image.PartitionCount + command.Added.Count > TopicRegistry.MaxPartitions)
        {
            return Refused(
                ErrorCode.InvalidPartitionCount,
                $"adding {command.Added.Count} partitions would exceed the cluster limit of {TopicRegistry.MaxPartitions}"
            );
        }

        if (CheckTopicQuotas(before.Name, before.Creator, 0, command.Added.Count) is { } exceeded)
        {
            return new MetadataOutcome.Refused(exceeded);
        }

        LeaderEpoch firstEpoch = Recovery.LostIds.FirstEpochIn(Image, before);
        PartitionImage[] layout =
        [
            .. before.Partitions,
            .. command.Added.Select(added => added.LeaderEpoch < firstEpoch ? added with { LeaderEpoch = firstEpoch } : added),
        ];
        foreach (NarrowedRange cut in command.Narrowed)
        {
            int index = cut.Partition.Value;
            HashRange whole = index < count ? before.Partitions[index].Keys : default;
            if (index >= count || cut.Keys.First < whole.First || cut.Keys.Last > whole.Last)
            {
                return Refused(
                    ErrorCode.InvalidArgument,
                    $"partition {index} of topic {before.Name} cannot keep the hashes {cut.Keys.First} to {cut.Keys.Last}"
                );
            }

            layout[index] = before.Partitions[index] with { Keys = cut.Keys };
        }

        for (int i = count; i < layout.Length && !command.AddedAt.IsNone; i++)
        {
            // Ranges are only ever split, so each new range lies within one existing partition's range.
            uint first = layout[i].Keys.First;
            PartitionImage parent = before.Partitions.First(partition => partition.Keys.Contains(first));
            layout[i] = layout[i] with { Origin = new PartitionOrigin(parent.Index, command.AddedAt, Offset.None) };
        }

        if ((PartitionLayout.ValidateCover(layout) ?? CheckPlacement(command.Added, before.Settings)) is { } rejection)
        {
            return new MetadataOutcome.Refused(rejection);
        }

        TopicImage after = before.WithLayout(layout, version);
        Image = Image with { Version = version, Registry = Image.Registry.Replace(after, layout[count..]) };
        return new MetadataOutcome.PartitionsAdded(after);
    }

    private MetadataOutcome EndSplit(EndSplitCommand command, long version)
    {
        if (!Image.TryGetTopic(command.Parent.Topic, out TopicImage? before))
        {
            return UnknownTopic(command.Parent.Topic);
        }

        PartitionIndex parent = command.Parent.Partition;
        PartitionImage[] ended =
        [
            .. before
                .Partitions.Take(command.Partitions)
                .Where(partition => partition.Origin is { End.IsNone: true } origin && origin.Parent == parent)
                .Select(partition =>
                    partition with
                    {
                        Origin = partition.Origin!.Value with { End = command.End },
                        PartitionEpoch = partition.PartitionEpoch.Next,
                    }
                ),
        ];
        bool leads =
            parent.Value < before.Partitions.Count
            && before.Partitions[parent.Value] is { Leader: not null } image
            && image.LeaderEpoch == command.LeaderEpoch;
        if (!leads || ended.Length == 0)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"partition {parent} of topic {before.Name} has no leader in epoch {command.LeaderEpoch}, or has no pending split"
            );
        }

        TopicImage after = before.With(ended, version);
        Image = Image with { Version = version, Registry = Image.Registry.Replace(after, ended) };
        return new MetadataOutcome.SplitEnded(after);
    }

    /// <summary>
    /// Rejects partitions with fewer replicas than the minimum ISR size, which could never commit. Unknown nodes are rejected only once a
    /// broker is registered, because version 1 data names nodes before they register.
    /// </summary>
    private Error? CheckPlacement(IReadOnlyList<PartitionImage> partitions, TopicSettings settings)
    {
        foreach (PartitionImage partition in partitions)
        {
            if (partition.Target.Count < settings.MinInSyncReplicas)
            {
                return new Error(
                    ErrorCode.InvalidReplicationFactor,
                    $"partition {partition.Index} has {partition.Target.Count} replicas, fewer than the {settings.MinInSyncReplicas} that must be in sync"
                );
            }

            foreach (NodeId node in partition.Replicas)
            {
                if (Image.BrokerRegistry.Count > 0 && !Image.BrokerRegistry.Contains(node))
                {
                    return new Error(ErrorCode.UnknownNode, $"partition {partition.Index} is assigned to {node}, which is not registered");
                }
            }
        }

        return null;
    }
}
