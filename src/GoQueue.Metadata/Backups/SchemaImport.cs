using GoQueue.Core;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Backups;

/// <summary>
/// Merges the schemas of a backup into a registry. Messages refer to schemas by id, so every id and version number is kept.
/// </summary>
internal static class SchemaImport
{
    /// <summary>Errors: SchemaIdMismatch, PreconditionFailed (the registry is full).</summary>
    public static Result<SchemaRegistry> Merge(SchemaRegistry registry, SchemaRegistry imported, long version)
    {
        foreach (SchemaImage schema in imported.Schemas)
        {
            if (
                registry.TryGetSchema(schema.Fingerprint, out SchemaImage? same)
                    ? same.Id != schema.Id
                    : registry.TryGetSchema(schema.Id, out _)
            )
            {
                return new Error(
                    ErrorCode.SchemaIdMismatch,
                    same is null
                        ? $"the id {schema.Id} belongs to a different schema"
                        : $"schema {schema.Id} is registered with the id {same.Id}"
                );
            }

            registry = same is null ? registry.With(schema) : registry;
        }

        foreach (SubjectImage subject in imported.All)
        {
            if (
                !Merge(registry.TryGetSubject(subject.Name, out SubjectImage? known) ? known : subject, subject)
                    .TryGet(out SubjectImage? merged, out Error error)
            )
            {
                return error;
            }

            registry = registry.With(merged with { Revision = version });
        }

        SchemaRegistry defaults = SchemaRegistry.Empty;
        return
            registry
                is { SubjectCount: > SchemaRegistry.MaxSubjects }
                    or { SchemaCount: > SchemaRegistry.MaxSchemas }
                    or { TextLength: > SchemaRegistry.MaxTextLength }
            ? new Error(ErrorCode.PreconditionFailed, "the restored schemas would exceed the limits of the schema registry")
            : registry.With(
                imported.Compatibility == defaults.Compatibility ? registry.Compatibility : imported.Compatibility,
                imported.Mode == defaults.Mode ? registry.Mode : imported.Mode,
                Math.Max(registry.NextId, imported.NextId)
            );
    }

    private static Result<SubjectImage> Merge(SubjectImage known, SubjectImage imported)
    {
        foreach (SubjectVersion version in imported.Versions)
        {
            if (known.Find(version.Version) is { } other && other.SchemaId != version.SchemaId)
            {
                return new Error(
                    ErrorCode.SchemaIdMismatch,
                    $"version {version.Version} of subject {known.Name} has the schema id {other.SchemaId}, not {version.SchemaId}"
                );
            }
        }

        SubjectVersion[] versions =
        [
            .. known.Versions.UnionBy(imported.Versions, static one => one.Version).OrderBy(static one => one.Version),
        ];
        return versions.Length > SchemaRegistry.MaxVersions
            ? new Error(ErrorCode.PreconditionFailed, $"subject {known.Name} would exceed {SchemaRegistry.MaxVersions} versions")
            : known with
            {
                Versions = versions,
                Compatibility = imported.Compatibility ?? known.Compatibility,
                Mode = imported.Mode ?? known.Mode,
            };
    }
}
