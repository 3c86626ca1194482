using GoQueue.Core;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>The schema registry, on any node.</summary>
public interface ISchemaRequests
{
    /// <summary>All that was decided before the call. Codes: MetadataUnavailable, Timeout.</summary>
    ValueTask<Result<SchemaRegistry>> ReadAsync(CancellationToken cancellationToken);

    /// <summary>One schema by its id, which never comes to mean another. Codes: UnknownSchema, MetadataUnavailable.</summary>
    ValueTask<Result<SchemaImage>> FindAsync(int id, CancellationToken cancellationToken);

    /// <summary>
    /// Makes the schema the next version of a subject, when it is compatible with the earlier ones. The same schema again is answered with the version that it is. Codes: InvalidSubject, InvalidSchema,
    /// SchemaTooLarge, IncompatibleSchema, SchemaReadOnly, SchemaIdMismatch, those of a decision.
    /// </summary>
    ValueTask<Result<RegisteredSchema>> RegisterAsync(string subject, SchemaDraft draft, CancellationToken cancellationToken);

    /// <summary>The version of the subject that has this schema. Codes: UnknownSubject, UnknownSchema, InvalidSchema.</summary>
    /// <param name="includesDeleted">Versions that are deleted count as well.</param>
    ValueTask<Result<RegisteredSchema>> LookUpAsync(string subject, SchemaDraft draft, bool includesDeleted, CancellationToken cancellationToken);

    /// <summary>Why the subject would refuse the schema; empty when it would not. Codes: UnknownSchemaVersion, InvalidSchema.</summary>
    /// <param name="version">Only compared with this one; null: with those that the level of the subject names.</param>
    ValueTask<Result<IReadOnlyList<string>>> CheckAsync(string subject, int? version, SchemaDraft draft, CancellationToken cancellationToken);

    /// <summary>Deletes versions, and answers which. Codes: UnknownSubject, UnknownSchemaVersion, SchemaDeleted, SchemaNotDeleted, SchemaReferenced, SchemaReadOnly, those of a decision.</summary>
    /// <param name="version">Null: all of the subject.</param>
    /// <param name="isPermanent">Of those that are deleted: for good.</param>
    ValueTask<Result<IReadOnlyList<int>>> DeleteAsync(string subject, int? version, bool isPermanent, CancellationToken cancellationToken);

    /// <summary>Codes: InvalidSubject, SchemaReadOnly, those of a decision.</summary>
    /// <param name="subject">Null: of the registry.</param>
    /// <param name="level">Null: none of its own.</param>
    ValueTask<Error> SetCompatibilityAsync(string? subject, CompatibilityLevel? level, CancellationToken cancellationToken);

    /// <summary>As <see cref="SetCompatibilityAsync"/>.</summary>
    /// <param name="isForced">Import mode also where there are schemas already.</param>
    ValueTask<Error> SetModeAsync(string? subject, SchemaMode? mode, bool isForced, CancellationToken cancellationToken);

    /// <summary>The schema in the form that programs read, such as a descriptor of Protobuf.</summary>
    Result<string> Serialize(SchemaImage schema);

    /// <summary>A value that was written with the schema, as JSON. Codes: SchemaMismatch when it does not fit, InvalidSchema.</summary>
    /// <param name="isFramed">The payload stood behind a frame with the schema's id: in Protobuf it begins with the index of its type then.</param>
    Result<string> Decode(SchemaImage schema, byte[] payload, bool isFramed);
}
