using System.Security.Cryptography;
using System.Text;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Schemas;

/// <summary>Separates the tenants that share the schema registry. The proposing node runs these checks.</summary>
internal static class TenantSchemas
{
    /// <summary>
    /// The fingerprint under which the subject's tenant stores a schema. If another tenant already has the same schema, the result is
    /// specific to the tenant, so the two share neither an id nor a text, whose comments are not part of the fingerprint.
    /// </summary>
    public static Guid FingerprintOf(SchemaRegistry registry, TenantRegistry tenants, string subject, Guid content)
    {
        string tenant = tenants.OwnerOf(subject);
        Guid separate = new(SHA256.HashData(Encoding.UTF8.GetBytes($"{tenant}/{content:N}")).AsSpan(0, 16), bigEndian: true);
        bool isTaken = registry.TryGetSchema(content, out SchemaImage? other) && !registry.IsOwnedBy(other.Id, tenant, tenants);
        return isTaken || registry.TryGetSchema(separate, out _) ? separate : content;
    }

    /// <summary>
    /// A tenant other than the default one may not grow beyond the capacity that is still free, so it cannot fill the registry for the
    /// others. Null when there is capacity. Code: SchemaTooLarge.
    /// </summary>
    /// <param name="newTextLength">The length of the schema being added; 0 if none.</param>
    public static Error? CheckCapacity(MetadataImage image, string subject, int newTextLength)
    {
        SchemaRegistry registry = image.Schemas;
        string tenant = image.Tenants.OwnerOf(subject);
        if (tenant == TenantName.Default)
        {
            return null;
        }

        bool isFull =
            !registry.TryGetSubject(subject, out _)
            && Exceeds(registry.SubjectCount, SchemaRegistry.MaxSubjects, () =>
                registry.All.Count(one => image.Tenants.OwnerOf(one.Name) == tenant)
            );
        isFull |=
            newTextLength > 0
            && (
                Exceeds(registry.SchemaCount, SchemaRegistry.MaxSchemas, () => Own().Count())
                || Exceeds(registry.TextLength + newTextLength, SchemaRegistry.MaxTextLength, () => Own().Sum(one => one.Text.Length))
            );
        return isFull
            ? new Error(ErrorCode.SchemaTooLarge, $"tenant {tenant} has used its share of the schema registry; delete schemas permanently")
            : null;

        IEnumerable<SchemaImage> Own() => registry.Schemas.Where(schema => registry.IsOwnedBy(schema.Id, tenant, image.Tenants));
    }

    /// <summary>The tenant's usage is only counted when the registry is at least half full.</summary>
    private static bool Exceeds(long used, long capacity, Func<long> own) => used >= capacity - used && own() >= capacity - used;
}
