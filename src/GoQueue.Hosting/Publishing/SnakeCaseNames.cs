using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace GoQueue.Hosting;

/// <summary>
/// Lets a JSON property such as <c>order_id</c> fill the member <c>OrderId</c>, which the serializer would leave at its default value. The
/// keys of dictionaries and the contents of custom converters stay unchanged.
/// </summary>
internal static class SnakeCaseNames
{
    /// <summary>
    /// Returns the JSON with the names that the type expects. Invalid JSON is returned unchanged, for the serializer to report.
    /// </summary>
    public static ReadOnlySpan<byte> Translate(ReadOnlySpan<byte> json, JsonTypeInfo type)
    {
        try
        {
            JsonReaderOptions reading = new()
            {
                AllowTrailingCommas = type.Options.AllowTrailingCommas,
                CommentHandling = type.Options.ReadCommentHandling,
                MaxDepth = type.Options.MaxDepth,
            };
            if (!json.Contains((byte)'_') || !HasSnakeCaseName(new Utf8JsonReader(json, reading)))
            {
                return json;
            }

            Utf8JsonReader reader = new(json, reading);
            using JsonDocument document = JsonDocument.ParseValue(ref reader);
            ArrayBufferWriter<byte> translated = new(json.Length);
            using (Utf8JsonWriter writer = new(translated))
            {
                Write(document.RootElement, type, writer);
            }

            return reader.Read() ? json : translated.WrittenSpan;
        }
        catch (JsonException)
        {
            return json;
        }
    }

    private static bool HasSnakeCaseName(Utf8JsonReader reader)
    {
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName && reader.ValueSpan.Contains((byte)'_'))
            {
                return true;
            }
        }

        return false;
    }

    private static void Write(JsonElement value, JsonTypeInfo? type, Utf8JsonWriter writer)
    {
        if (value.ValueKind == JsonValueKind.Array && type?.Kind == JsonTypeInfoKind.Enumerable)
        {
            JsonTypeInfo? itemType = ItemTypeOf(type);
            writer.WriteStartArray();
            foreach (JsonElement item in value.EnumerateArray())
            {
                Write(item, itemType, writer);
            }

            writer.WriteEndArray();
        }
        else if (value.ValueKind == JsonValueKind.Object && type?.Kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary)
        {
            WriteObject(value, type, writer);
        }
        else
        {
            writer.WriteRawValue(value.GetRawText(), skipInputValidation: true);
        }
    }

    private static void WriteObject(JsonElement value, JsonTypeInfo type, Utf8JsonWriter writer)
    {
        // A name that the payload already has in the expected form wins over its snake-case form.
        HashSet<string> present = new(value.EnumerateObject().Select(static one => one.Name), StringComparer.OrdinalIgnoreCase);
        JsonTypeInfo? itemType = type.Kind == JsonTypeInfoKind.Dictionary ? ItemTypeOf(type) : null;
        writer.WriteStartObject();
        foreach (JsonProperty property in value.EnumerateObject())
        {
            string name = property.Name;
            JsonPropertyInfo? member = Find(type, name);
            if (member is null && !name.StartsWith('_') && Find(type, name.Replace("_", "")) is { } alias && present.Add(alias.Name))
            {
                (member, name) = (alias, alias.Name);
            }

            writer.WritePropertyName(name);
            Write(property.Value, member is { CustomConverter: null } ? InfoOf(member.PropertyType, type) : itemType, writer);
        }

        writer.WriteEndObject();
    }

    /// <summary>Also searches the derived types of a polymorphic type.</summary>
    private static JsonPropertyInfo? Find(JsonTypeInfo type, string name) =>
        (type.PolymorphismOptions?.DerivedTypes ?? [])
            .SelectMany(derived => InfoOf(derived.DerivedType, type)?.Properties ?? [])
            .Concat(type.Properties)
            .FirstOrDefault(member => !member.IsExtensionData && member.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static JsonTypeInfo? ItemTypeOf(JsonTypeInfo collection) =>
        (collection.Type.GetElementType() ?? collection.Type.GenericTypeArguments.LastOrDefault()) is { } item
            ? InfoOf(item, collection)
            : null;

    private static JsonTypeInfo? InfoOf(Type type, JsonTypeInfo parent) =>
        parent.Options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out JsonTypeInfo? info) ? info : null;
}
