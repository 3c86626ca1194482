using System.Text.Json;
using GoQueue.Core;
using GoQueue.Metadata.Schemas;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Schemas;

/// <summary>Serializes schemas in the schema registry format.</summary>
internal static class SchemaJson
{
    /// <summary>Writes a schema, with its subject and version if given.</summary>
    public static void Write(
        Utf8JsonWriter json,
        HttpContext context,
        SchemaImage schema,
        string text,
        string? subject = null,
        int version = 0
    )
    {
        json.WriteStartObject();
        if (subject is not null)
        {
            json.WriteString("subject"u8, context.ToExternal(subject));
            json.WriteNumber("version"u8, version);
        }

        json.WriteNumber("id"u8, schema.Id);
        json.WriteString("guid"u8, schema.Fingerprint);
        if (schema.Type != SchemaType.Avro)
        {
            json.WriteString("schemaType"u8, SchemaNames.Of(schema.Type)); // omitted for Avro, which old clients assume
        }

        if (schema.References.Count > 0)
        {
            json.WriteStartArray("references"u8);
            foreach (SchemaReference reference in schema.References)
            {
                json.WriteStartObject();
                json.WriteString("name"u8, reference.Name);
                json.WriteString("subject"u8, context.ToExternal(reference.Subject));
                json.WriteNumber("version"u8, reference.Version);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        json.WriteString("schema"u8, text);
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, IEnumerable<int> numbers)
    {
        json.WriteStartArray();
        foreach (int number in numbers)
        {
            json.WriteNumberValue(number);
        }

        json.WriteEndArray();
    }

    public static void Write(Utf8JsonWriter json, IEnumerable<string> texts)
    {
        json.WriteStartArray();
        foreach (string text in texts)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }
}
