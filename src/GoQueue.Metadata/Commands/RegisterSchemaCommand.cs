using GoQueue.Core;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Registers a schema as the next version of a subject. The proposer has checked compatibility against the subject at
/// <paramref name="ExpectedRevision"/>.
/// </summary>
/// <param name="ExpectedRevision">The subject's revision; 0 if the subject did not exist.</param>
/// <param name="Fingerprint">See <see cref="SchemaImage.Fingerprint"/>.</param>
public sealed record RegisterSchemaCommand(
    string Subject,
    long ExpectedRevision,
    Guid Fingerprint,
    SchemaType Type,
    string Text,
    IReadOnlyList<SchemaReference> References
) : MetadataCommand
{
    /// <summary>The schema id to preserve in import mode; 0 assigns the next id.</summary>
    public int Id { get; init; }

    /// <summary>The version to preserve in import mode; 0 assigns the next version.</summary>
    public int SubjectVersion { get; init; }

    /// <summary>
    /// Registers the schema although an import has moved <see cref="SchemaRegistry.NextId"/> to its maximum. Needs format level 2. A flag
    /// is required because existing logs contain commands that were rejected for this reason, and replay must reject them again.
    /// </summary>
    public bool BypassesIdCounter { get; init; }

    public override Error? Validate() =>
        SubjectName.Validate(Subject) is { } error ? error
        : SchemaImage.CheckFields(Fingerprint, Type, Text, References) is { } reason
            ? new Error(
                Text.Length > SchemaImage.MaxTextLength ? ErrorCode.SchemaTooLarge : ErrorCode.InvalidSchema,
                "the schema cannot be stored: " + reason
            )
        : ExpectedRevision < 0 || Id < 0 || SubjectVersion < 0
            ? new Error(ErrorCode.InvalidArgument, $"a schema cannot have the id {Id} or the version {SubjectVersion}")
        : null;
}
