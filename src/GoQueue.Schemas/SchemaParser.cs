using System.Text.Json;
using GoQueue.Core;
using GoQueue.Schemas.AvroSchemas;
using GoQueue.Schemas.JsonSchemas;
using GoQueue.Schemas.ProtobufSchemas;

namespace GoQueue.Schemas;

public static class SchemaParser
{
    /// <summary>The maximum schema length. Longer text is rejected before parsing.</summary>
    public const int MaxTextLength = 1 << 20;

    private static readonly char[] Padding = ['\uFEFF', ' ', '\t', '\r', '\n'];

    /// <summary>Codes: <see cref="ErrorCode.InvalidSchema"/>, <see cref="ErrorCode.SchemaTooLarge"/>.</summary>
    /// <param name="isNormalized">Whether schemas that differ only in property order count as identical.</param>
    public static Result<SchemaDocument> Parse(SchemaSource source, bool isNormalized = false) =>
        Parse(source, isNormalized, isStored: false);

    /// <summary>
    /// Parses a schema that a registry has already accepted. Tolerates the mistakes that earlier releases did not detect, such as an
    /// invalid Avro default, because stored messages still refer to such schemas.
    /// </summary>
    public static Result<SchemaDocument> ParseStored(SchemaSource source, bool isNormalized = false) =>
        Parse(source, isNormalized, isStored: true);

    /// <summary>Returns whether a stored schema is too large to be registered as a new one. Takes linear time.</summary>
    public static bool ExceedsLimits(SchemaType type, string text) =>
        type == SchemaType.Protobuf && ProtoShape.Of(text).Width > ProtobufDocument.MaxDeclarations;

    private static Result<SchemaDocument> Parse(SchemaSource source, bool isNormalized, bool isStored)
    {
        if (source.Text.Length > MaxTextLength)
        {
            return new Error(ErrorCode.SchemaTooLarge, $"the schema has {source.Text.Length} characters; the limit is {MaxTextLength}");
        }

        if (source.References.FirstOrDefault(reference => reference.Source.Type != source.Type) is { } other)
        {
            return new Error(
                ErrorCode.InvalidSchema,
                $"the schema is {source.Type}, its reference '{other.Reference.Name}' is {other.Source.Type}"
            );
        }

        int firstLine = 1 + source.Text.AsSpan(0, Math.Max(0, source.Text.AsSpan().IndexOfAnyExcept(Padding))).Count('\n');
        source = source with { Text = source.Text.Trim(Padding) };
        try
        {
            return source.Type switch
            {
                SchemaType.Avro => AvroDocument.Parse(source, isNormalized, isStored),
                SchemaType.Json => JsonSchemaDocument.Parse(source, isNormalized, isStored),
                SchemaType.Protobuf => ProtobufDocument.Parse(source, firstLine, isStored),
                _ => throw new InvariantViolationException($"schemas of type {source.Type} have no parser"),
            };
        }
        catch (JsonException syntax) when (syntax.LineNumber is { } line)
        {
            // The runtime counts lines from zero and appends advice that is meant for programmers.
            string cause = syntax.Message.Split([" LineNumber:", " which is not supported in this mode"], StringSplitOptions.None)[0];
            return Invalid(source.Type, $"line {firstLine + line}: {cause}");
        }
        catch (Exception wrong) when (wrong is not (InvariantViolationException or OutOfMemoryException))
        {
            // The libraries do not document which exceptions they throw for invalid input.
            return Invalid(source.Type, wrong.Message);
        }
    }

    internal static Error Invalid(SchemaType type, string reason) =>
        new(ErrorCode.InvalidSchema, $"the {type} schema is not valid: {reason}");
}
