using GoQueue.Core;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>The schema registry, on any node.</summary>
public interface ISchemaRequests
{
    /// <summary>Returns the registry with all changes committed before the call. Errors: MetadataUnavailable, Timeout.</summary>
    ValueTask<Result<SchemaRegistry>> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Finds a schema by id. Ids are never reused. Errors: UnknownSchema, MetadataUnavailable.</summary>
    ValueTask<Result<SchemaImage>> FindAsync(int id, CancellationToken cancellationToken);

    /// <summary>
    /// Registers a compatible schema as the subject's next version. For an already registered schema, returns its version. Errors:
    /// InvalidSubject, InvalidSchema, SchemaTooLarge, IncompatibleSchema, SchemaReadOnly, SchemaIdMismatch, and those of the metadata log.
    /// </summary>
    ValueTask<Result<RegisteredSchema>> RegisterAsync(string subject, SchemaDraft draft, CancellationToken cancellationToken);

    /// <summary>The version of the subject that has this schema. Errors: UnknownSubject, UnknownSchema, InvalidSchema.</summary>
    /// <param name="includesDeleted">Whether to include soft-deleted versions.</param>
    ValueTask<Result<RegisteredSchema>> LookUpAsync(
        string subject,
        SchemaDraft draft,
        bool includesDeleted,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Returns the schema's incompatibilities with the subject; empty if it is compatible. Errors: UnknownSchemaVersion, InvalidSchema.
    /// </summary>
    /// <param name="version">The only version to compare with. Null follows the subject's compatibility level.</param>
    ValueTask<Result<IReadOnlyList<string>>> CheckAsync(
        string subject,
        int? version,
        SchemaDraft draft,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Deletes versions and returns their numbers. Errors: UnknownSubject, UnknownSchemaVersion, SchemaDeleted, SchemaNotDeleted,
    /// SchemaReferenced, SchemaReadOnly, and those of the metadata log.
    /// </summary>
    /// <param name="version">Null deletes all versions of the subject.</param>
    /// <param name="isPermanent">Whether to hard-delete versions that are already soft-deleted.</param>
    ValueTask<Result<IReadOnlyList<int>>> DeleteAsync(string subject, int? version, bool isPermanent, CancellationToken cancellationToken);

    /// <summary>Sets a compatibility level. Errors: InvalidSubject, SchemaReadOnly, and those of the metadata log.</summary>
    /// <param name="subject">Null sets the registry's default.</param>
    /// <param name="level">Null removes the override.</param>
    ValueTask<Error> SetCompatibilityAsync(string? subject, CompatibilityLevel? level, CancellationToken cancellationToken);

    /// <summary>Sets a mode. Null arguments and errors are as for <see cref="SetCompatibilityAsync"/>.</summary>
    /// <param name="isForced">Allows import mode even if schemas already exist.</param>
    ValueTask<Error> SetModeAsync(string? subject, SchemaMode? mode, bool isForced, CancellationToken cancellationToken);

    /// <summary>Returns the schema in machine-readable form, such as a Protobuf descriptor.</summary>
    Result<string> Serialize(SchemaImage schema);

    /// <summary>Decodes a payload to JSON. Errors: SchemaMismatch, InvalidSchema.</summary>
    /// <param name="isFramed">
    /// Whether the payload followed a schema id prefix. A Protobuf payload then starts with its message type index.
    /// </param>
    Result<string> Decode(SchemaImage schema, byte[] payload, bool isFramed);
}
