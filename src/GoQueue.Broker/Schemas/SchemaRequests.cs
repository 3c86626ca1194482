using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Schemas;
using GoQueue.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>Implements the schema registry: parses schemas, checks compatibility and proposes changes to the metadata log.</summary>
internal sealed class SchemaRequests(BrokerEnvironment environment, IMetadataLog metadata, SchemaDocuments documents) : ISchemaRequests
{
    /// <summary>Maximum attempts when concurrent changes conflict.</summary>
    private const int MaxTries = 100;

    /// <summary>Requests with a schema up to this weight do not wait: it needs about as much memory as their connection.</summary>
    private const long LightWeight = 16 << 10;

    private readonly SemaphoreSlim heavyRequests = new(1, 1);
    private readonly SemaphoreSlim mediumRequests = new(8, 8);

    public async ValueTask<Result<SchemaRegistry>> ReadAsync(CancellationToken cancellationToken) =>
        (await environment.CatchUpAsync(cancellationToken) ?? metadata.Image.Role.Unrestored) is { } unsure
            ? unsure
            : metadata.Image.Schemas;

    public async ValueTask<Result<SchemaImage>> FindAsync(int id, CancellationToken cancellationToken)
    {
        if (metadata.Image.Schemas.TryGetSchema(id, out SchemaImage? schema))
        {
            return schema; // no quorum read, so that consumers work while the quorum is unavailable
        }

        return !(await ReadAsync(cancellationToken)).TryGet(out SchemaRegistry? registry, out Error unsure) ? unsure
            : registry.TryGetSchema(id, out schema) ? schema
            : new Error(ErrorCode.UnknownSchema, $"no schema has the id {id}");
    }

    public ValueTask<Result<RegisteredSchema>> RegisterAsync(string subject, SchemaDraft draft, CancellationToken cancellationToken) =>
        InTurnAsync(draft, () => RegisterNowAsync(subject, draft, cancellationToken), cancellationToken);

    public ValueTask<Result<RegisteredSchema>> LookUpAsync(
        string subject,
        SchemaDraft draft,
        bool includesDeleted,
        CancellationToken cancellationToken
    ) => InTurnAsync(draft, () => LookUpNowAsync(subject, draft, includesDeleted, cancellationToken), cancellationToken);

    public ValueTask<Result<IReadOnlyList<string>>> CheckAsync(
        string subject,
        int? version,
        SchemaDraft draft,
        CancellationToken cancellationToken
    ) => InTurnAsync(draft, () => CheckNowAsync(subject, version, draft, cancellationToken), cancellationToken);

    private async ValueTask<T> InTurnAsync<T>(SchemaDraft draft, Func<ValueTask<T>> run, CancellationToken cancellationToken)
    {
        // A reference that this node does not know yet can have any weight.
        Result<SchemaSource> source = SchemaDocuments.Resolve(metadata.Image.Schemas, draft.Type, draft.Text, draft.References);
        long weight = source.IsOk ? SchemaWeight.Of(source.Value) : long.MaxValue;
        if (weight <= LightWeight)
        {
            return await run();
        }

        SemaphoreSlim turns = weight > SchemaWeight.Heavy ? heavyRequests : mediumRequests;
        await turns.EnterAsync(cancellationToken);
        try
        {
            return await run();
        }
        finally
        {
            turns.Release();
        }
    }

    private async ValueTask<Result<RegisteredSchema>> RegisterNowAsync(
        string subject,
        SchemaDraft draft,
        CancellationToken cancellationToken
    )
    {
        if (SubjectName.Validate(subject) is { } misnamed)
        {
            return misnamed;
        }

        for (int tries = 0; tries < MaxTries; tries++)
        {
            if (
                !(await OpenAsync(subject, draft, cancellationToken)).TryGet(
                    out (SchemaRegistry Registry, SchemaDocument Document) now,
                    out Error invalid
                )
            )
            {
                return invalid;
            }

            now.Registry.TryGetSubject(subject, out SubjectImage? known);
            Guid fingerprint = FingerprintOf(now.Registry, subject, now.Document, draft.Id);
            if (draft.Id == 0 && Find(now.Registry, known, fingerprint, includesDeleted: false) is { } same)
            {
                return same;
            }

            IReadOnlyList<string> reasons =
                now.Registry.ModeOf(known) == SchemaMode.Import ? [] : CompatibilityCheck.Run(documents, now.Registry, known, now.Document);
            if (reasons.Count > 0)
            {
                return new Error(
                    ErrorCode.IncompatibleSchema,
                    $"the schema is incompatible with an earlier version of subject '{subject}': {string.Join("; ", reasons)}"
                );
            }

            bool isNew = !now.Registry.TryGetSchema(fingerprint, out _);
            if (TenantSchemas.CheckCapacity(metadata.Image, subject, isNew ? now.Document.Text.Length : 0) is { } full)
            {
                return full;
            }

            RegisterSchemaCommand command = new(subject, known?.Revision ?? 0, fingerprint, draft.Type, now.Document.Text, draft.References)
            {
                Id = draft.Id,
                SubjectVersion = draft.Version,
                BypassesIdCounter = isNew && now.Registry.IsIdCounterExhausted,
            };
            Result<MetadataOutcome> decided = await ProposeAsync(command, cancellationToken);
            if (decided.IsOk)
            {
                SubjectVersion version = ((MetadataOutcome.SchemaRegistered)decided.Value).Version;
                SchemaImage schema = new()
                {
                    Id = version.SchemaId,
                    Fingerprint = command.Fingerprint,
                    Type = command.Type,
                    Text = command.Text,
                    References = command.References,
                };
                return new RegisteredSchema(subject, version, schema);
            }

            if (decided.Error.Code != ErrorCode.PreconditionFailed)
            {
                return decided.Error;
            }
        }

        return new Error(ErrorCode.Overloaded, $"subject '{subject}' was modified concurrently {MaxTries} times; retry");
    }

    private async ValueTask<Result<RegisteredSchema>> LookUpNowAsync(
        string subject,
        SchemaDraft draft,
        bool includesDeleted,
        CancellationToken cancellationToken
    )
    {
        if (
            !(await OpenAsync(subject, draft, cancellationToken)).TryGet(
                out (SchemaRegistry Registry, SchemaDocument Document) now,
                out Error invalid
            )
        )
        {
            return invalid;
        }

        return !now.Registry.TryGetSubject(subject, out SubjectImage? known) || !(includesDeleted ? known.Versions.Count > 0 : known.IsLive)
                ? new Error(ErrorCode.UnknownSubject, $"subject '{subject}' does not exist")
            : Find(now.Registry, known, FingerprintOf(now.Registry, subject, now.Document, 0), includesDeleted) is { } same ? same
            : new Error(ErrorCode.UnknownSchema, $"subject '{subject}' has no such schema");
    }

    private async ValueTask<Result<IReadOnlyList<string>>> CheckNowAsync(
        string subject,
        int? version,
        SchemaDraft draft,
        CancellationToken cancellationToken
    )
    {
        if (
            !(await OpenAsync(subject, draft, cancellationToken)).TryGet(
                out (SchemaRegistry Registry, SchemaDocument Document) now,
                out Error invalid
            )
        )
        {
            return invalid;
        }

        now.Registry.TryGetSubject(subject, out SubjectImage? known);
        SubjectVersion? only = version is null ? null : known?.Find(version.Value);
        return version is not null && only is not { IsDeleted: false }
            ? new Error(
                known?.IsLive == true ? ErrorCode.UnknownSchemaVersion : ErrorCode.UnknownSubject,
                $"subject '{subject}' has no version {version}"
            )
            : CompatibilityCheck.Run(documents, now.Registry, known, now.Document, only).ToArray();
    }

    public async ValueTask<Result<IReadOnlyList<int>>> DeleteAsync(
        string subject,
        int? version,
        bool isPermanent,
        CancellationToken cancellationToken
    ) =>
        (await ProposeAsync(new DeleteSchemasCommand(subject, version ?? 0, isPermanent), cancellationToken)).TryGet(
            out MetadataOutcome? outcome,
            out Error error
        )
            ? ((MetadataOutcome.SchemasDeleted)outcome).Versions.ToArray()
            : error;

    public async ValueTask<Error> SetCompatibilityAsync(string? subject, CompatibilityLevel? level, CancellationToken cancellationToken) =>
        (
            await ProposeAsync(
                new SetSchemaSettingCommand(subject ?? string.Empty, SchemaSetting.Compatibility, (int)(level ?? 0), IsForced: false),
                cancellationToken
            )
        ).Error;

    public async ValueTask<Error> SetModeAsync(string? subject, SchemaMode? mode, bool isForced, CancellationToken cancellationToken) =>
        (
            await ProposeAsync(
                new SetSchemaSettingCommand(subject ?? string.Empty, SchemaSetting.Mode, (int)(mode ?? 0), isForced),
                cancellationToken
            )
        ).Error;

    public Result<string> Serialize(SchemaImage schema) =>
        documents.Open(metadata.Image.Schemas, schema).TryGet(out SchemaDocument? document, out Error error) ? document.Serialized : error;

    public Result<string> Decode(SchemaImage schema, byte[] payload, bool isFramed) =>
        !documents.Open(metadata.Image.Schemas, schema).TryGet(out SchemaDocument? document, out Error error) ? error
        : document.Validate(payload, isFramed) is { } reason
            ? new Error(ErrorCode.SchemaMismatch, $"{reason.Path}: {reason.Reason} (schema {schema.Id})")
        : document.Decode(payload, isFramed);

    /// <summary>An import with the id of an identical schema shares that schema: in a backup, two tenants may have the same id.</summary>
    private Guid FingerprintOf(SchemaRegistry registry, string subject, SchemaDocument document, int importedId) =>
        registry.TryGetSchema(importedId, out SchemaImage? schema)
        && documents.Open(registry, schema).TryGet(out SchemaDocument? stored, out _)
        && stored.Fingerprint == document.Fingerprint
            ? schema.Fingerprint
            : TenantSchemas.FingerprintOf(registry, metadata.Image.Tenants, subject, document.Fingerprint);

    private static RegisteredSchema? Find(SchemaRegistry registry, SubjectImage? subject, Guid fingerprint, bool includesDeleted)
    {
        if (subject is not null && registry.TryGetSchema(fingerprint, out SchemaImage? schema))
        {
            foreach (SubjectVersion version in subject.Versions.Reverse())
            {
                if (version.SchemaId == schema.Id && (includesDeleted || !version.IsDeleted))
                {
                    return new RegisteredSchema(subject.Name, version, schema);
                }
            }
        }

        return null;
    }

    /// <summary>Reads the current registry and parses the draft against it.</summary>
    private async ValueTask<Result<(SchemaRegistry Registry, SchemaDocument Document)>> OpenAsync(
        string subject,
        SchemaDraft draft,
        CancellationToken cancellationToken
    )
    {
        if (!(await ReadAsync(cancellationToken)).TryGet(out SchemaRegistry? registry, out Error unsure))
        {
            return unsure;
        }

        return !SchemaDocuments
                .Resolve(registry, draft.Type, draft.Text, draft.References)
                .TryGet(out SchemaSource? source, out Error unresolved)
                ? unresolved
            : SchemaParser.Parse(source, draft.IsNormalized).TryGet(out SchemaDocument? document, out Error invalid) ? (registry, document)
            : ParseAsStored(registry, subject, source, draft.IsNormalized, invalid.Code) is { } stored ? (registry, stored)
            : invalid;
    }

    /// <summary>
    /// A schema that only an earlier release accepts stays usable in two cases: serializers register or look up an existing version each
    /// time they start, and a restore imports it. Returns null in any other case.
    /// </summary>
    private SchemaDocument? ParseAsStored(SchemaRegistry registry, string subject, SchemaSource source, bool isNormalized, ErrorCode fault)
    {
        registry.TryGetSubject(subject, out SubjectImage? known);
        if (fault == ErrorCode.SchemaTooLarge && registry.ModeOf(known) != SchemaMode.Import && !(known?.Versions ?? []).Any(IsAsLarge))
        {
            return null; // parsing such a schema is what takes too long
        }

        return
            SchemaParser.ParseStored(source, isNormalized).TryGet(out SchemaDocument? document, out _)
            && (
                registry.ModeOf(known) == SchemaMode.Import
                || Find(registry, known, FingerprintOf(registry, subject, document, 0), includesDeleted: true) is not null
            )
            ? document
            : null;

        bool IsAsLarge(SubjectVersion version) =>
            registry.TryGetSchema(version.SchemaId, out SchemaImage? stored) && SchemaParser.ExceedsLimits(stored.Type, stored.Text);
    }

    private async ValueTask<Result<MetadataOutcome>> ProposeAsync(MetadataCommand command, CancellationToken cancellationToken) =>
        command.Validate() is { } malformed ? malformed
        : command is SetSchemaSettingCommand set && TenantSchemas.CheckCapacity(metadata.Image, set.Subject, 0) is { } full ? full
        : !(await metadata.ProposeAsync(command, cancellationToken)).TryGet(out MetadataOutcome? outcome, out Error error) ? error
        : outcome.Error is { } refused ? refused
        : outcome;
}
