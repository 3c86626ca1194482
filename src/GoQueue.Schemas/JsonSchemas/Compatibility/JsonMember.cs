namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>
/// A part of an object or array: a named property, the unnamed properties that match a pattern, the item at an index, or, if no
/// argument is given, the properties that no name or pattern describes.
/// </summary>
internal sealed record JsonMember(string? Name = null, string? Pattern = null, int? Index = null)
{
    public static JsonMember OtherProperties { get; } = new();

    public string UnevaluatedKeyword => Index is null ? "unevaluatedProperties" : "unevaluatedItems";

    /// <summary>False only if the patterns start with different literal text, so that no name can match both.</summary>
    public static bool MayOverlap(string pattern, string other)
    {
        ReadOnlySpan<char> first = LiteralPrefix(pattern);
        ReadOnlySpan<char> second = LiteralPrefix(other);
        return first.StartsWith(second) || second.StartsWith(first);
    }

    /// <summary>Returns the subschemas that the owner's own keywords apply to this member.</summary>
    public IReadOnlyList<JsonSubschema> SchemasIn(JsonSubschema owner, CompatibilityFindings findings)
    {
        findings.Spend(4);
        if (Index is { } index)
        {
            return Optional(owner.Child(owner.TupleKeyword, index.ToString()) ?? owner.RemainingItems);
        }

        IEnumerable<(string Name, JsonSubschema Place)> patterns = findings.Metered(owner.Map("patternProperties"));
        JsonSubschema? additional = owner.Child("additionalProperties");
        if (Pattern is not null)
        {
            return Optional(
                owner.Child("patternProperties", Pattern) ?? (patterns.Any(entry => MayOverlap(entry.Name, Pattern)) ? null : additional)
            );
        }

        return Name is null ? Optional(additional) : owner.SchemasOfProperty(Name, findings.Budget);
    }

    public override string ToString() =>
        Name is not null ? $"the property '{Name}'"
        : Pattern is not null ? $"properties that match {Pattern}"
        : Index is not null ? $"item {Index}"
        : "additional properties";

    private static JsonSubschema[] Optional(JsonSubschema? subschema) => subschema is null ? [] : [subschema];

    private static ReadOnlySpan<char> LiteralPrefix(string pattern)
    {
        ReadOnlySpan<char> text = pattern.StartsWith('^') && !pattern.Contains('|') ? pattern.AsSpan(1) : [];
        int length = 0;
        while (
            length < text.Length
            && (char.IsLetterOrDigit(text[length]) || text[length] is '_' or '-' or '/' or ':' or '@')
            && text[(length + 1)..] is not ['?' or '*' or '{', ..]
        )
        {
            length++;
        }

        return text[..length];
    }
}
