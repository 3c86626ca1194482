using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Schemas;

/// <summary>The subjects and schemas of an image: persistent trees by name, by id and by fingerprint. Immutable.</summary>
public sealed class SchemaRegistry
{
    /// <summary>Every node holds all of them in memory and in each snapshot.</summary>
    public const int MaxSubjects = 50_000;

    /// <summary>Of one subject, deleted ones included.</summary>
    public const int MaxVersions = 10_000;

    public const int MaxSchemas = 100_000;

    /// <summary>Of all schemas together, in UTF-16 units.</summary>
    public const long MaxTextLength = 64 << 20;

    public static readonly SchemaRegistry Empty = new();

    private Ownership? ownership;

    private SchemaRegistry()
    {
    }

    private SchemaRegistry(SchemaRegistry from)
    {
        Subjects = from.Subjects;
        ById = from.ById;
        Ids = from.Ids;
        TextLength = from.TextLength;
        NextId = from.NextId;
        Compatibility = from.Compatibility;
        Mode = from.Mode;
    }

    /// <summary>In ordinal order, also those whose versions are all deleted.</summary>
    public IEnumerable<SubjectImage> All => Subjects.Values;

    /// <summary>In the order of their ids.</summary>
    public IEnumerable<SchemaImage> Schemas => ById.Values;

    public int SubjectCount => Subjects.Count;

    public int SchemaCount => ById.Count;

    /// <summary>Of all schemas together.</summary>
    public long TextLength { get; private init; }

    /// <summary>The id of the next new schema.</summary>
    public int NextId { get; internal init; } = 1;

    /// <summary>An import has used one of the highest ids, so new ids are no longer sequential.</summary>
    public bool IsIdCounterExhausted => NextId == int.MaxValue;

    /// <summary>Of subjects without one of their own.</summary>
    public CompatibilityLevel Compatibility { get; internal init; } = CompatibilityLevel.Backward;

    /// <summary>Of subjects without one of their own.</summary>
    public SchemaMode Mode { get; internal init; } = SchemaMode.ReadWrite;

    private ImmutableSortedDictionary<string, SubjectImage> Subjects { get; init; } = ImmutableSortedDictionary.Create<string, SubjectImage>(StringComparer.Ordinal);

    private ImmutableSortedDictionary<int, SchemaImage> ById { get; init; } = ImmutableSortedDictionary<int, SchemaImage>.Empty;

    private ImmutableSortedDictionary<Guid, int> Ids { get; init; } = ImmutableSortedDictionary<Guid, int>.Empty;

    /// <summary>Case counts.</summary>
    public bool TryGetSubject(string name, [MaybeNullWhen(false)] out SubjectImage subject) => Subjects.TryGetValue(name, out subject);

    public bool TryGetSchema(int id, [MaybeNullWhen(false)] out SchemaImage schema) => ById.TryGetValue(id, out schema);

    public bool TryGetSchema(Guid fingerprint, [MaybeNullWhen(false)] out SchemaImage schema)
    {
        schema = null;
        return Ids.TryGetValue(fingerprint, out int id) && ById.TryGetValue(id, out schema);
    }

    /// <summary>Whether a subject of the tenant has the schema as a version. The first call on a registry builds an index.</summary>
    public bool IsOwnedBy(int schemaId, string tenant, TenantRegistry tenants)
    {
        if (tenants.Count == 0)
        {
            return true;
        }

        if (ownership is not { } index || index.Tenants != tenants)
        {
            ownership = index = new Ownership(
                tenants, [.. All.SelectMany(subject => subject.Versions.Select(one => (one.SchemaId, tenants.OwnerOf(subject.Name))))]);
        }

        return index.Owners.Contains((schemaId, tenant));
    }

    public SchemaMode ModeOf(SubjectImage? subject) => Mode == SchemaMode.ReadOnlyOverride ? Mode : subject?.Mode ?? Mode;

    /// <summary>Where a schema is a version, in the order of the subjects' names.</summary>
    public IEnumerable<(SubjectImage Subject, SubjectVersion Version)> VersionsOf(int schemaId) =>
        Subjects.Values.SelectMany(subject => subject.Versions.Where(version => version.SchemaId == schemaId).Select(version => (subject, version)));

    /// <summary>The schemas that build on one version of a subject, in the order of their ids.</summary>
    /// <param name="version">0 for any.</param>
    public IEnumerable<SchemaImage> ReferencesTo(string subject, int version) =>
        ById.Values.Where(schema => schema.References.Any(reference => reference.Subject == subject && (version == 0 || reference.Version == version)));

    internal SchemaRegistry With(SchemaImage schema) => new(this)
    {
        ById = ById.Add(schema.Id, schema),
        Ids = Ids.Add(schema.Fingerprint, schema.Id),
        TextLength = TextLength + schema.Text.Length,
        NextId = Math.Max(NextId, schema.Id == int.MaxValue ? schema.Id : schema.Id + 1),
    };

    internal SchemaRegistry Without(SchemaImage schema) => new(this)
    {
        ById = ById.Remove(schema.Id),
        Ids = Ids.Remove(schema.Fingerprint),
        TextLength = TextLength - schema.Text.Length,
    };

    /// <summary>Adds it or puts it in its place; takes it away when nothing of it is left.</summary>
    internal SchemaRegistry With(SubjectImage subject) => new(this)
    {
        Subjects = subject.IsNeeded ? Subjects.SetItem(subject.Name, subject) : Subjects.Remove(subject.Name),
    };

    internal SchemaRegistry With(CompatibilityLevel compatibility, SchemaMode mode, int nextId) => new(this) { Compatibility = compatibility, Mode = mode, NextId = nextId };

    private sealed record Ownership(TenantRegistry Tenants, HashSet<(int SchemaId, string Tenant)> Owners);
}
