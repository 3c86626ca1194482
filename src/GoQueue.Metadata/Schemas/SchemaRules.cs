using GoQueue.Core;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Schemas;

/// <summary>The pure state transitions of the schema registry.</summary>
internal static class SchemaRules
{
    /// <summary>
    /// Registers a schema under a subject and returns the new registry and the version. An already registered schema returns its existing
    /// version.
    /// </summary>
    public static Result<(SchemaRegistry After, SubjectVersion Version)> Register(
        SchemaRegistry before,
        RegisterSchemaCommand command,
        long revision
    )
    {
        before.TryGetSubject(command.Subject, out SubjectImage? subject);
        subject ??= new SubjectImage { Name = command.Subject };
        if (before.TryGetSchema(command.Fingerprint, out SchemaImage? schema) && (command.Id == 0 || command.Id == schema.Id))
        {
            foreach (SubjectVersion known in subject.Live)
            {
                if (known.SchemaId == schema.Id && (command.SubjectVersion == 0 || command.SubjectVersion == known.Version))
                {
                    return (before, known);
                }
            }
        }

        if (CheckRegistration(before, subject, schema, command) is { } error)
        {
            return error;
        }

        SchemaRegistry after = before;
        if (schema is null)
        {
            schema = new SchemaImage
            {
                Id =
                    command.Id > 0 ? command.Id
                    : before.IsIdCounterExhausted ? SpareId(before, revision)
                    : before.NextId,
                Fingerprint = command.Fingerprint,
                Type = command.Type,
                Text = command.Text,
                References = command.References,
            };
            after = after.With(schema);
        }

        SubjectVersion made = new(
            command.SubjectVersion > 0 ? command.SubjectVersion
                : subject.Versions is [.., var last] ? last.Version + 1
                : 1,
            schema.Id,
            IsDeleted: false
        );
        SubjectVersion[] versions = [.. subject.Versions.Append(made).OrderBy(static version => version.Version)];
        return (after.With(subject with { Versions = versions, Revision = revision }), made);
    }

    /// <summary>Deletes versions and returns the new registry and the deleted version numbers.</summary>
    public static Result<(SchemaRegistry After, IReadOnlyList<int> Versions)> Delete(
        SchemaRegistry before,
        DeleteSchemasCommand command,
        long revision
    )
    {
        if (!before.TryGetSubject(command.Subject, out SubjectImage? subject) || subject.Versions.Count == 0)
        {
            return new Error(ErrorCode.UnknownSubject, $"subject '{command.Subject}' does not exist");
        }

        if (before.ModeOf(subject) is SchemaMode.ReadOnly or SchemaMode.ReadOnlyOverride)
        {
            return ReadOnly(command.Subject);
        }

        if (command.Version > 0 && subject.Find(command.Version) is null)
        {
            return new Error(ErrorCode.UnknownSchemaVersion, $"subject '{command.Subject}' has no version {command.Version}");
        }

        SubjectVersion[] meant = [.. subject.Versions.Where(version => command.Version == 0 || version.Version == command.Version)];
        string what = command.Version == 0 ? $"subject '{command.Subject}'" : $"version {command.Version} of subject '{command.Subject}'";
        if (!command.IsPermanent && meant.All(static version => version.IsDeleted))
        {
            return new Error(ErrorCode.SchemaDeleted, $"{what} is already soft-deleted; delete it permanently to remove it");
        }

        if (command.IsPermanent && meant.Any(static version => !version.IsDeleted))
        {
            return new Error(ErrorCode.SchemaNotDeleted, $"{what} must be soft-deleted before it can be deleted permanently");
        }

        if (FindReferrer(before, command) is { } user)
        {
            return new Error(ErrorCode.SchemaReferenced, $"{what} is referenced by the schema with the id {user.Id}; delete that first");
        }

        return command.IsPermanent
            ? Remove(before, subject, meant, revision)
            : SoftDelete(before, subject, meant, isWhole: command.Version == 0, revision);
    }

    public static Result<SchemaRegistry> Set(SchemaRegistry before, SetSchemaSettingCommand command, long revision)
    {
        before.TryGetSubject(command.Subject, out SubjectImage? subject);
        bool isEmpty = command.Subject.Length == 0 ? before.SchemaCount == 0 : subject is null or { Versions.Count: 0 };
        if (command.Setting == SchemaSetting.Mode && command.Value == (int)SchemaMode.Import && !isEmpty && !command.IsForced)
        {
            return new Error(
                ErrorCode.SchemaReadOnly,
                "existing schema ids could conflict with imported ids; delete the schemas permanently, or set force=true"
            );
        }

        if (command.Subject.Length == 0)
        {
            return command.Setting == SchemaSetting.Compatibility
                ? before.With(
                    command.Value == 0 ? SchemaRegistry.Empty.Compatibility : (CompatibilityLevel)command.Value,
                    before.Mode,
                    before.NextId
                )
                : before.With(
                    before.Compatibility,
                    command.Value == 0 ? SchemaRegistry.Empty.Mode : (SchemaMode)command.Value,
                    before.NextId
                );
        }

        if (subject is null && before.SubjectCount >= SchemaRegistry.MaxSubjects)
        {
            return TooMany();
        }

        subject = (subject ?? new SubjectImage { Name = command.Subject }) with { Revision = revision };
        return before.With(
            command.Setting == SchemaSetting.Compatibility
                ? subject with
                {
                    Compatibility = command.Value == 0 ? null : (CompatibilityLevel)command.Value,
                }
                : subject with
                {
                    Mode = command.Value == 0 ? null : (SchemaMode)command.Value,
                }
        );
    }

    /// <summary>
    /// An unused id in the upper half of the range, which the counter does not reach without an import. The id follows from the log
    /// position, so the id of a permanently deleted schema is not issued again, and snapshots need no second counter.
    /// </summary>
    private static int SpareId(SchemaRegistry registry, long revision)
    {
        const int Half = 1 << 30;
        for (long position = revision; ; position++)
        {
            int id = Half + (int)(position % Half);
            if (!registry.TryGetSchema(id, out _))
            {
                return id;
            }
        }
    }

    private static Error? CheckRegistration(SchemaRegistry before, SubjectImage subject, SchemaImage? schema, RegisterSchemaCommand command)
    {
        SchemaMode mode = before.ModeOf(subject);
        if (mode is SchemaMode.ReadOnly or SchemaMode.ReadOnlyOverride)
        {
            return ReadOnly(subject.Name);
        }

        if ((command.Id > 0) != (mode == SchemaMode.Import))
        {
            return new Error(
                ErrorCode.SchemaReadOnly,
                mode == SchemaMode.Import
                    ? $"subject '{subject.Name}' is in mode IMPORT; specify the schema id from the source registry"
                    : $"subject '{subject.Name}' is in mode {mode.ToString().ToUpperInvariant()}; a schema id can only be specified in mode IMPORT"
            );
        }

        if (subject.Revision != command.ExpectedRevision)
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"subject '{subject.Name}' is at revision {subject.Revision}, the decision was based on {command.ExpectedRevision}"
            );
        }

        if (command.Id > 0 && (schema is not null ? schema.Id != command.Id : before.TryGetSchema(command.Id, out _)))
        {
            return new Error(
                ErrorCode.SchemaIdMismatch,
                schema is not null ? $"this schema has the id {schema.Id}, not {command.Id}" : $"another schema has the id {command.Id}"
            );
        }

        if (command.SubjectVersion > 0 && subject.Find(command.SubjectVersion) is not null)
        {
            return new Error(ErrorCode.SchemaIdMismatch, $"subject '{subject.Name}' has another version {command.SubjectVersion}");
        }

        foreach (SchemaReference reference in command.References)
        {
            if (
                !before.TryGetSubject(reference.Subject, out SubjectImage? other)
                || other.Find(reference.Version) is not { IsDeleted: false }
            )
            {
                return new Error(
                    ErrorCode.InvalidSchema,
                    $"the schema references version {reference.Version} of subject '{reference.Subject}', which does not exist"
                );
            }
        }

        bool isFull =
            (subject.Revision == 0 && before.SubjectCount >= SchemaRegistry.MaxSubjects)
            || subject.Versions.Count >= SchemaRegistry.MaxVersions
            || subject.Versions is [.., { Version: int.MaxValue }]
            || (
                schema is null
                && (
                    before.SchemaCount >= SchemaRegistry.MaxSchemas
                    || (before.IsIdCounterExhausted && !command.BypassesIdCounter)
                    || before.TextLength + command.Text.Length > SchemaRegistry.MaxTextLength
                )
            );
        return isFull ? TooMany() : null;
    }

    /// <summary>
    /// Returns a schema that references the versions being deleted, or null. Soft-deleted referrers count only for a permanent deletion.
    /// </summary>
    private static SchemaImage? FindReferrer(SchemaRegistry before, DeleteSchemasCommand command) =>
        before
            .ReferencesTo(command.Subject, command.Version)
            .FirstOrDefault(user =>
                before
                    .VersionsOf(user.Id)
                    .Any(place =>
                        (command.IsPermanent || !place.Version.IsDeleted) && (command.Version > 0 || place.Subject.Name != command.Subject)
                    )
            );

    /// <summary>Soft-deletes versions. Deleting a whole subject also clears its settings.</summary>
    private static (SchemaRegistry After, IReadOnlyList<int> Versions) SoftDelete(
        SchemaRegistry before,
        SubjectImage subject,
        SubjectVersion[] meant,
        bool isWhole,
        long revision
    )
    {
        int[] hidden = [.. meant.Where(static version => !version.IsDeleted).Select(static version => version.Version)];
        SubjectVersion[] versions =
        [
            .. subject.Versions.Select(version => version with { IsDeleted = version.IsDeleted || hidden.Contains(version.Version) }),
        ];
        SubjectImage after = subject with { Versions = versions, Revision = revision };
        return (before.With(isWhole ? after with { Compatibility = null, Mode = null } : after), hidden);
    }

    /// <summary>Permanently deletes versions, and any schemas that no remaining version uses.</summary>
    private static (SchemaRegistry After, IReadOnlyList<int> Versions) Remove(
        SchemaRegistry before,
        SubjectImage subject,
        SubjectVersion[] meant,
        long revision
    )
    {
        SchemaRegistry after = before.With(subject with { Versions = [.. subject.Versions.Except(meant)], Revision = revision });
        foreach (int id in meant.Select(static version => version.SchemaId).Distinct())
        {
            if (!after.VersionsOf(id).Any() && after.TryGetSchema(id, out SchemaImage? unused))
            {
                after = after.Without(unused);
            }
        }

        return (after, [.. meant.Select(static version => version.Version)]);
    }

    private static Error ReadOnly(string subject) =>
        new(ErrorCode.SchemaReadOnly, $"subject '{subject}' is read-only because of its mode or the mode of the registry");

    private static Error TooMany() =>
        new(
            ErrorCode.SchemaTooLarge,
            $"the registry is limited to {SchemaRegistry.MaxSubjects} subjects, {SchemaRegistry.MaxVersions} versions per subject, {SchemaRegistry.MaxSchemas} schemas and {SchemaRegistry.MaxTextLength >> 20} Mi characters; delete unused schemas permanently"
        );
}
