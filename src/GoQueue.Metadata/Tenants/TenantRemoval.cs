using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Tenants;

/// <summary>
/// Removes the state that does not block the deletion of its tenant. It would otherwise pass to the default tenant, and then to a later
/// tenant of the same name. For traces and redrives, see <see cref="TenantRegistry.IsOfFormerTenant"/>.
/// </summary>
internal static class TenantRemoval
{
    public static MetadataImage Remove(MetadataImage image, string tenant)
    {
        if (image.Level < FeatureLevel.TenantIsolation)
        {
            return image;
        }

        TenantRegistry tenants = image.Tenants;
        AccessRegistry access = image
            .Access.Rules.Where(rule => TenantUsers.TenantOf(rule, tenants) == tenant)
            .Aggregate(image.Access, static (all, rule) => all.With(new AccessChange.RemoveRule(rule.Id)).Value);
        QuotaRegistry quotas = image
            .Quotas.All.Where(one => QuotaEntity.Of(one.Key) is { } entity && (IsOwned(entity.User) || IsOwned(entity.Client)))
            .Aggregate(image.Quotas, static (all, one) => all.With(one.Key, Quota.None));
        SchemaRegistry schemas = image
            .Schemas.All.Where(subject => IsOwned(subject.Name))
            .Aggregate(image.Schemas, static (all, subject) => all.With(subject with { Compatibility = null, Mode = null }));

        // A cluster admin can use the tenant's transactional id for another tenant's topic, which may still need a marker.
        TransactionRegistry.Builder transactions = new(image.Transactions);
        foreach (
            TransactionImage transaction in image.Transactions.All.Where(one => IsOwned(one.Name) && !one.Partitions.Any(MayNeedMarker))
        )
        {
            transactions.Remove(transaction);
        }

        return image with
        {
            Access = access,
            Quotas = quotas,
            Schemas = schemas,
            Transactions = transactions.Build(),
        };

        bool IsOwned(string? name) => name is not null && tenants.OwnerOf(name) == tenant;

        bool MayNeedMarker(TopicPartition partition) =>
            image.TryGetTopic(partition.Topic, out _) || image.DeletedTopics.Contains(partition.Topic);
    }
}
