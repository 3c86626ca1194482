using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Backups;

/// <summary>
/// Applies an <see cref="ImportCommand"/>. Existing tenants, groups, credentials and schema versions are kept, so an entry can be imported
/// again. Quotas and settings are replaced. Id counters only increase.
/// </summary>
internal sealed class MetadataImport(MetadataImage initial, long version)
{
    private MetadataImage image = initial;

    public (MetadataImage Image, MetadataOutcome Outcome) Apply(ImportCommand command)
    {
        MetadataImage before = image;
        return ForEach(command.Entries, Add) is { } rejection
            ? (before, new MetadataOutcome.Refused(rejection))
            : (image with { Version = version }, new MetadataOutcome.Imported());
    }

    private Error? Add(ReadOnlyMemory<byte> bytes)
    {
        if (
            !BackupEntries.Decode(bytes.Span).TryGet(out MetadataImage? entry, out Error error)
            || !SchemaImport.Merge(image.Schemas, entry.Schemas, version).TryGet(out SchemaRegistry? schemas, out error)
            || !ClusterRole.Merge(image, entry.Role).TryGet(out ClusterRole? role, out error)
        )
        {
            return error;
        }

        image = image with
        {
            Schemas = schemas,
            Role = role,
            Backup = BackupState.Merge(image, entry.Backup),
            DeadLetterSources =
                image.Level < FeatureLevel.DeadLetterSources
                    ? image.DeadLetterSources
                    : image.DeadLetterSources.Merge(entry.DeadLetterSources),
            // An ACL keeps its id unless this cluster has already used that id.
            Access = image.Access.SkipRuleIdsBelow(entry.Access.NextRule - entry.Access.RuleCount),
            NextProducerId = new ProducerId(Math.Max(image.NextProducerId.Value, entry.NextProducerId.Value)),
            ReassignmentBytesPerSecond =
                entry.ReassignmentBytesPerSecond > 0 ? entry.ReassignmentBytesPerSecond : image.ReassignmentBytesPerSecond,
        };
        return ForEach(entry.Settings, setting =>
            Run(new AlterSettingsCommand(setting.Node, [new SettingChange(setting.Key, setting.Value)]))
        )
            ?? ForEach(entry.Tenants.All, AddTenant)
            ?? ForEach(entry.Quotas.All, quota => Run(new AlterTenantCommand(new TenantChange.SetQuota(quota.Key, quota.Value))))
            ?? ForEach(entry.Access.Rules, AddRule)
            ?? ForEach(entry.Access.Keys, AddKey)
            ?? MigrateUsers(entry)
            ?? ForEach(entry.Groups, AddGroup)
            ?? ForEach(entry.Groups.SelectMany(group => entry.Offsets.Of(group.Id)), AddOffset)
            ?? ForEach(entry.Topics, AddTopic)
            ?? ForEach(entry.DeletedTopics.Pauses, pause => AddPause(pause.Key, pause.Value))
            ?? ForEach(entry.Registry.DeletedIds, deleted => Cancel(deleted.Id));
    }

    private Error? AddTenant(TenantImage tenant) =>
        image.Tenants.Contains(tenant.Name) ? null : Run(new AlterTenantCommand(new TenantChange.Create(tenant.Name, tenant.Created)));

    private Error? AddRule(AccessRule rule) =>
        Run(new AlterAccessCommand([new AccessChange.AddRule(rule with { Id = 0 })], MayLeaveNoAdmin: true));

    private Error? AddKey(AccessKey key) =>
        image.Access.TryGetKey(key.Id, out _) || image.Access.OfCertificate(key.Certificate) is not null
            ? null
            : Run(new AlterAccessCommand([new AccessChange.AddKey(key)], MayLeaveNoAdmin: true));

    private Error? MigrateUsers(MetadataImage entry)
    {
        if (entry is { Level: < FeatureLevel.TenantUsers, Access.KeyCount: > 0 } && image.Level >= FeatureLevel.TenantUsers)
        {
            image = TenantUsers.CopyToQualifiedNames(image);
        }

        return null;
    }

    private Error? AddGroup(GroupImage group)
    {
        if (image.TryGetGroup(group.Name, out _))
        {
            return null;
        }

        Error? error = Run(new CreateGroupCommand(group.Id, group.Name, group.Type, group.Assignor, group.Start, group.Created));
        if (error is null)
        {
            image = image with { GroupRegistry = image.GroupRegistry.Replace(group with { Version = version }) };
        }

        return error;
    }

    /// <summary>Offsets are imported before their topic, so that no consumer sees the topic without them.</summary>
    private Error? AddOffset(StoredOffset offset)
    {
        TopicId topic = offset.Partition.Topic;
        if (!image.TryGetGroup(offset.Group, out _) || image.TryGetTopic(topic, out _) || image.IsDeleted(topic))
        {
            return new Error(ErrorCode.PreconditionFailed, $"the restore of topic {topic} has ended, or one of its groups was deleted");
        }

        long sequence = image.Offsets.Sequence + 1;
        image = image with { Offsets = (image.Offsets with { Sequence = sequence }).Put(offset with { Sequence = sequence }) };
        return image.Offsets.Bytes <= OffsetRegistry.MaxBytes
            ? null
            : new Error(ErrorCode.QuotaExceeded, $"committed offsets are limited to {OffsetRegistry.MaxBytes} bytes; delete unused groups");
    }

    private Error? AddTopic(TopicImage topic)
    {
        // The topic may predate a quota that it exceeds.
        QuotaRegistry quotas = image.Quotas;
        image = image with { Quotas = QuotaRegistry.Empty };
        Error? error = Run(
            new CreateTopicCommand(topic.Id, topic.Name, topic.Settings, topic.Partitions, topic.Created) { Creator = topic.Creator }
        );
        image = image with { Quotas = quotas };
        return error;
    }

    private Error? AddPause(TopicId topic, RetentionPause pause)
    {
        if (image.Level >= FeatureLevel.RestoredTopics && image.TryGetTopic(topic, out _))
        {
            image = image with { DeletedTopics = image.DeletedTopics with { Pauses = image.DeletedTopics.Pauses.SetItem(topic, pause) } };
        }

        return null;
    }

    private Error? Cancel(TopicId topic)
    {
        if (image.TryGetTopic(topic, out _) || image.DeletedTopics.Contains(topic))
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"the restore of the topic with the id {topic} is complete and cannot be cancelled"
            );
        }

        image = image.IsRemoved(topic) ? image : image with { Registry = image.Registry.Forget(topic, version) };
        return null;
    }

    /// <summary>Applies an ordinary command at the import's log position, so that its preconditions and limits apply.</summary>
    private Error? Run(MetadataCommand command)
    {
        ClusterRole role = image.Backup is { IsRestoring: true } ? ClusterRole.Initial : image.Role;
        MetadataState state = MetadataState.CopyOf(image with { Version = version - 1, Role = role });
        Error? error = state.Apply(command, version - 1).Error;
        image = state.Image with { Role = image.Role };
        return error;
    }

    private static Error? ForEach<T>(IEnumerable<T> items, Func<T, Error?> add) =>
        items.Select(add).FirstOrDefault(static error => error is not null);
}
