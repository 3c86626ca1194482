using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Schemas;

/// <summary>The subjects and schemas of an image: persistent trees by name, by id and by fingerprint. Immutable.</summary>
public sealed class SchemaRegistry
{
    /// <summary>The maximum number of subjects. Every node holds all of them in memory and in each snapshot.</summary>
    public const int MaxSubjects = 50_000;

    /// <summary>The maximum number of versions per subject, including soft-deleted ones.</summary>
    public const int MaxVersions = 10_000;

    public const int MaxSchemas = 100_000;

    /// <summary>The maximum total length of all schemas, in UTF-16 code units.</summary>
    public const long MaxTextLength = 64 << 20;

    public static readonly SchemaRegistry Empty = new();

    private Ownership? ownership;

    private SchemaRegistry() { }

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

    /// <summary>All subjects in ordinal order, including those whose versions are all soft-deleted.</summary>
    public IEnumerable<SubjectImage> All => Subjects.Values;

    /// <summary>All schemas, sorted by id.</summary>
    public IEnumerable<SchemaImage> Schemas => ById.Values;

    public int SubjectCount => Subjects.Count;

    public int SchemaCount => ById.Count;

    /// <summary>The total length of all schemas.</summary>
    public long TextLength { get; private init; }

    /// <summary>The id of the next new schema.</summary>
    public int NextId { get; internal init; } = 1;

    /// <summary>An import has used one of the highest ids, so new ids are no longer sequential.</summary>
    public bool IsIdCounterExhausted => NextId == int.MaxValue;

    /// <summary>The default compatibility level for subjects.</summary>
    public CompatibilityLevel Compatibility { get; internal init; } = CompatibilityLevel.Backward;

    /// <summary>The default mode for subjects.</summary>
    public SchemaMode Mode { get; internal init; } = SchemaMode.ReadWrite;

    private ImmutableSortedDictionary<string, SubjectImage> Subjects { get; init; } =
        ImmutableSortedDictionary.Create<string, SubjectImage>(StringComparer.Ordinal);

    private ImmutableSortedDictionary<int, SchemaImage> ById { get; init; } = ImmutableSortedDictionary<int, SchemaImage>.Empty;

    private ImmutableSortedDictionary<Guid, int> Ids { get; init; } = ImmutableSortedDictionary<Guid, int>.Empty;

    /// <summary>Finds a subject by its case-sensitive name.</summary>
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
                tenants,
                [.. All.SelectMany(subject => subject.Versions.Select(one => (one.SchemaId, tenants.OwnerOf(subject.Name))))]
            );
        }

        return index.Owners.Contains((schemaId, tenant));
    }

    public SchemaMode ModeOf(SubjectImage? subject) => Mode == SchemaMode.ReadOnlyOverride ? Mode : subject?.Mode ?? Mode;

    /// <summary>Returns the subject versions that use a schema, sorted by subject name.</summary>
    public IEnumerable<(SubjectImage Subject, SubjectVersion Version)> VersionsOf(int schemaId) =>
        Subjects.Values.SelectMany(subject =>
            subject.Versions.Where(version => version.SchemaId == schemaId).Select(version => (subject, version))
        );

    /// <summary>Returns the schemas that reference a subject version, sorted by id.</summary>
    /// <param name="version">0 for any.</param>
    public IEnumerable<SchemaImage> ReferencesTo(string subject, int version) =>
        ById.Values.Where(schema =>
            schema.References.Any(reference => reference.Subject == subject && (version == 0 || reference.Version == version))
        );

    internal SchemaRegistry With(SchemaImage schema) =>
        new(this)
        {
            ById = ById.Add(schema.Id, schema),
            Ids = Ids.Add(schema.Fingerprint, schema.Id),
            TextLength = TextLength + schema.Text.Length,
            NextId = Math.Max(NextId, schema.Id == int.MaxValue ? schema.Id : schema.Id + 1),
        };

    internal SchemaRegistry Without(SchemaImage schema) =>
        new(this)
        {
            ById = ById.Remove(schema.Id),
            Ids = Ids.Remove(schema.Fingerprint),
            TextLength = TextLength - schema.Text.Length,
        };

    /// <summary>Adds or replaces a subject, or removes it if it has no versions or settings.</summary>
    internal SchemaRegistry With(SubjectImage subject) =>
        new(this) { Subjects = subject.IsNeeded ? Subjects.SetItem(subject.Name, subject) : Subjects.Remove(subject.Name) };

    internal SchemaRegistry With(CompatibilityLevel compatibility, SchemaMode mode, int nextId) =>
        new(this)
        {
            Compatibility = compatibility,
            Mode = mode,
            NextId = nextId,
        };

    private sealed record Ownership(TenantRegistry Tenants, HashSet<(int SchemaId, string Tenant)> Owners);
}
