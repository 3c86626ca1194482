using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>A schema.</summary>
/// <param name="Id">The schema id that messages carry. An id is never reused for a different schema.</param>
/// <param name="Type">The schema language.</param>
/// <param name="Text">The schema as registered, with white space removed from JSON.</param>
/// <param name="References">The schemas that this schema references.</param>
/// <param name="Subject">The subject. Empty if the schema was requested by id.</param>
/// <param name="Version">The version in the subject. 0 if the schema was requested by id.</param>
public sealed record SchemaDescription(
    int Id,
    SchemaType Type,
    string Text,
    IReadOnlyList<SchemaReference> References,
    string Subject,
    int Version
)
{
    internal static SchemaDescription Of(Contracts.V1.Schema schema) =>
        new(
            schema.Id,
            (SchemaType)schema.Language,
            schema.Text,
            [.. schema.References.Select(static one => new SchemaReference(one.Name, one.Subject, one.Version))],
            schema.Subject,
            schema.Version
        );
}

/// <summary>A subject of the schema registry.</summary>
/// <param name="Name">The subject name, such as <c>orders-value</c>.</param>
/// <param name="Versions">The versions in ascending order, excluding deleted ones.</param>
/// <param name="LatestId">The schema id of the latest version.</param>
/// <param name="Type">The language of the latest version.</param>
/// <param name="Compatibility">The compatibility level.</param>
public sealed record SchemaSubjectDescription(
    string Name,
    IReadOnlyList<int> Versions,
    int LatestId,
    SchemaType Type,
    CompatibilityLevel Compatibility
);
