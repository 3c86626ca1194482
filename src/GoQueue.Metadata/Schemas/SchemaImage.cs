using GoQueue.Core;

namespace GoQueue.Metadata.Schemas;

/// <summary>One schema, which any number of subjects may have as a version.</summary>
public sealed record SchemaImage
{
    /// <summary>Longest text, in UTF-16 units.</summary>
    public const int MaxTextLength = 1 << 20;

    public const int MaxReferences = 100;

    /// <summary>Longest name of a reference.</summary>
    public const int MaxReferenceLength = 1000;

    /// <summary>The schema id: at least 1, and never reused.</summary>
    public required int Id { get; init; }

    /// <summary>A hash of the schema's type, meaning and references, computed by the parser. It is the same on every node.</summary>
    public required Guid Fingerprint { get; init; }

    public required SchemaType Type { get; init; }

    public required string Text { get; init; }

    public required IReadOnlyList<SchemaReference> References { get; init; }

    /// <summary>Returns null if the fields form a valid schema entry, or else the reason.</summary>
    internal static string? CheckFields(Guid fingerprint, SchemaType type, string text, IReadOnlyList<SchemaReference> references) =>
        fingerprint == Guid.Empty || !Enum.IsDefined(type) ? "its type or fingerprint is invalid"
        : text.Length is 0 or > MaxTextLength || !SubjectName.IsText(text)
            ? $"it has {text.Length} characters; use 1 to {MaxTextLength}, in valid Unicode"
        : references.Count > MaxReferences ? $"it has {references.Count} references; the limit is {MaxReferences}"
        : references.Any(static reference => !IsFine(reference)) ? "a reference has no name, subject or version"
        : null;

    private static bool IsFine(SchemaReference reference) =>
        reference.Name.Length is >= 1 and <= MaxReferenceLength
        && SubjectName.IsText(reference.Name)
        && SubjectName.Validate(reference.Subject) is null
        && reference.Version >= 1;
}
