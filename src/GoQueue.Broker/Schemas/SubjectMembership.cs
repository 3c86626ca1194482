using System.Collections.Concurrent;
using GoQueue.Metadata;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Schemas;

/// <summary>
/// Checks whether a schema is a version of the subject that a topic requires. Matches are cached until the registry changes, so a valid
/// message causes no allocation. Thread-safe.
/// </summary>
internal sealed class SubjectMembership
{
    private const int MaxCached = 10_000;

    private volatile Cache cache = new(SchemaRegistry.Empty, []);

    /// <summary>Soft-deleted versions count, because running producers and redriven messages still carry their ids.</summary>
    public bool Contains(MetadataImage image, in Query query)
    {
        Cache current = cache;
        if (current.Registry == image.Schemas && current.Matches.ContainsKey(query))
        {
            return true;
        }

        if (query.Subject is not { } ownName)
        {
            return false;
        }

        int id = query.SchemaId;
        string tenant = image.Tenants.OwnerOf(query.Topic);
        string name = TenantName.PrefixOf(tenant) + ownName;
        if (image.Tenants.OwnerOf(name) != tenant || !image.Schemas.TryGetSubject(name, out SubjectImage? subject) || !Has(subject, id))
        {
            return false;
        }

        if (current.Registry != image.Schemas || current.Matches.Count >= MaxCached)
        {
            cache = current = new Cache(image.Schemas, []);
        }

        current.Matches[query] = true;
        return true;
    }

    private static bool Has(SubjectImage subject, int schemaId) => subject.Versions.Any(version => version.SchemaId == schemaId);

    /// <param name="Topic">The topic name with its tenant prefix.</param>
    /// <param name="RecordName">Null if the schema has none, or if the setting does not use it.</param>
    internal readonly record struct Query(string Topic, SchemaSubject Setting, int SchemaId, string? RecordName)
    {
        /// <summary>The required subject without a tenant prefix. Null if it depends on a record name that is missing.</summary>
        public string? Subject => Setting.Resolve(TenantName.Unqualified(Topic), RecordName);
    }

    private sealed record Cache(SchemaRegistry Registry, ConcurrentDictionary<Query, bool> Matches);
}
