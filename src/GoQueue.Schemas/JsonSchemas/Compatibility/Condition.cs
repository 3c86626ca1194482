namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>A condition under which a subschema applies to a value.</summary>
internal abstract record Condition
{
    public sealed record Matches(JsonSubschema Schema) : Condition;

    public sealed record Fails(JsonSubschema Schema) : Condition;

    public sealed record HasProperty(string Name) : Condition;
}
