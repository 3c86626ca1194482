using GoQueue.Core;
using GoQueue.Schemas.AvroSchemas;
using GoQueue.Schemas.JsonSchemas;
using GoQueue.Schemas.ProtobufSchemas;

namespace GoQueue.Schemas;

public static class SchemaParser
{
    /// <summary>Longest text. What is longer is refused before anybody looks at it.</summary>
    public const int MaxTextLength = 1 << 20;

    /// <summary>Codes: <see cref="ErrorCode.InvalidSchema"/>, <see cref="ErrorCode.SchemaTooLarge"/>.</summary>
    /// <param name="isNormalized">The order of properties does not make another schema.</param>
    public static Result<SchemaDocument> Parse(SchemaSource source, bool isNormalized = false)
    {
        if (source.Text.Length > MaxTextLength)
        {
            return new Error(ErrorCode.SchemaTooLarge, $"the schema has {source.Text.Length} characters; the limit is {MaxTextLength}");
        }

        if (source.References.FirstOrDefault(reference => reference.Source.Type != source.Type) is { } other)
        {
            return new Error(ErrorCode.InvalidSchema, $"the schema is {source.Type}, its reference '{other.Reference.Name}' is {other.Source.Type}");
        }

        source = source with { Text = source.Text.Trim('\uFEFF', ' ', '\t', '\r', '\n') };
        try
        {
            return source.Type switch
            {
                SchemaType.Avro => AvroDocument.Parse(source, isNormalized),
                SchemaType.Json => JsonSchemaDocument.Parse(source, isNormalized),
                SchemaType.Protobuf => ProtobufDocument.Parse(source),
                _ => throw new InvariantViolationException($"schemas of type {source.Type} have no parser"),
            };
        }
        catch (Exception wrong) when (wrong is not (InvariantViolationException or OutOfMemoryException))
        {
            // The libraries do not say which exceptions they throw for what people write.
            return Invalid(source.Type, wrong.Message);
        }
    }

    internal static Error Invalid(SchemaType type, string why) => new(ErrorCode.InvalidSchema, $"the {type} schema is not valid: {why}");
}
