using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using GoQueue.Contracts.Json;
using Microsoft.OpenApi;

namespace GoQueue.Server.Protocols.OpenApi;

/// <summary>Builds the OpenAPI schema of a protobuf message as <see cref="MessageJson"/> serializes it.</summary>
internal static class MessageSchema
{
    /// <summary>Adds the message and its nested types to the components once, and returns a reference.</summary>
    public static IOpenApiSchema Of(MessageDescriptor message, OpenApiDocument document)
    {
        if (document.Components?.Schemas?.ContainsKey(message.Name) != true)
        {
            OpenApiSchema schema = new()
            {
                Type = JsonSchemaType.Object,
                Properties = new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal),
            };
            document.AddComponent(message.Name, schema);
            foreach (FieldDescriptor field in message.Fields.InDeclarationOrder())
            {
                schema.Properties[field.JsonName] = Of(field, document);
            }
        }

        return new OpenApiSchemaReference(message.Name, document);
    }

    private static IOpenApiSchema Of(FieldDescriptor field, OpenApiDocument document)
    {
        if (field.IsRepeated)
        {
            return new OpenApiSchema { Type = JsonSchemaType.Array, Items = One(field, document, default) };
        }

        return One(field, document, field.HasPresence && field.FieldType != FieldType.Message ? JsonSchemaType.Null : default);
    }

    private static IOpenApiSchema One(FieldDescriptor field, OpenApiDocument document, JsonSchemaType orNull) =>
        field.FieldType switch
        {
            FieldType.Message => Of(field.MessageType, document),
            FieldType.Enum => new OpenApiSchema
            {
                Type = JsonSchemaType.String | orNull,
                Enum = [.. field.EnumType.Values.Select(static value => (JsonNode)JsonValue.Create(MessageJson.NameOf(value)))],
            },
            FieldType.Bool => new OpenApiSchema { Type = JsonSchemaType.Boolean | orNull },
            FieldType.Int32 or FieldType.UInt32 => new OpenApiSchema { Type = JsonSchemaType.Integer | orNull, Format = "int32" },
            FieldType.Int64 or FieldType.UInt64 => new OpenApiSchema { Type = JsonSchemaType.Integer | orNull, Format = "int64" },
            FieldType.Double => new OpenApiSchema { Type = JsonSchemaType.Number | orNull, Format = "double" },
            _ => new OpenApiSchema { Type = JsonSchemaType.String | orNull },
        };
}
