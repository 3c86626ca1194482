using GoQueue.Core;

namespace GoQueue.Schemas;

/// <summary>A schema's source text with all its references. Nothing is fetched externally.</summary>
public sealed record SchemaSource(SchemaType Type, string Text, IReadOnlyList<ReferencedSchema> References)
{
    /// <summary>Returns the distinct transitive references in dependency order.</summary>
    internal IEnumerable<ReferencedSchema> Closure()
    {
        HashSet<(string, int)> seen = [];
        return Visit(this);

        IEnumerable<ReferencedSchema> Visit(SchemaSource of) =>
            of
                .References.Where(reference => seen.Add((reference.Reference.Subject, reference.Reference.Version)))
                .SelectMany(reference => Visit(reference.Source).Append(reference));
    }
}

public sealed record ReferencedSchema(SchemaReference Reference, SchemaSource Source);
