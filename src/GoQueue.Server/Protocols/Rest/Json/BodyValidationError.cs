using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>
/// Describes a rejected body using JSON field names, because the serializer's errors name .NET types. Runs only on errors, so speed is
/// unimportant.
/// </summary>
internal static class BodyValidationError
{
    public static string Describe(ReadOnlySpan<byte> body, JsonTypeInfo type, JsonException refused)
    {
        if (refused.InnerException is JsonException syntax)
        {
            return syntax.Message;
        }

        Utf8JsonReader reader = new(body, StrictJson.ReaderOptions);
        reader.Read();
        return Find(ref reader, type, string.Empty) ?? "the body does not have the expected structure";
    }

    /// <summary>Returns the first error in a value. If there is none, returns null with the reader at the end of the value.</summary>
    private static string? Find(ref Utf8JsonReader reader, JsonTypeInfo type, string place) =>
        type.Kind switch
        {
            JsonTypeInfoKind.Object => FindInObject(ref reader, type, place),
            JsonTypeInfoKind.Enumerable => FindInList(ref reader, type, place),
            _ => FindInValue(ref reader, Nullable.GetUnderlyingType(type.Type) ?? type.Type, place),
        };

    private static string? FindInObject(ref Utf8JsonReader reader, JsonTypeInfo type, string place)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return Wrong(place, "an object");
        }

        string[] known = [.. type.Properties.Select(static field => field.Name)];
        HashSet<string> seen = new(StringComparer.Ordinal);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = reader.GetString()!;
            string inside = place.Length == 0 ? name : $"{place}.{name}";
            if (type.Properties.FirstOrDefault(field => field.Name == name) is not { } field)
            {
                string hint = NearestName.Of(name, known) is { } nearest
                    ? $"did you mean {nearest}?"
                    : $"the valid fields are {string.Join(", ", known)}";
                return $"unknown field '{StrictJson.Shorten(inside)}'; {hint}";
            }

            if (!seen.Add(name))
            {
                return $"{inside} appears twice";
            }

            reader.Read();
            if (field.CustomConverter is TextOrJson && reader.TokenType != JsonTokenType.String)
            {
                reader.Skip();
                continue;
            }

            bool takesNull = field.PropertyType.IsValueType
                ? Nullable.GetUnderlyingType(field.PropertyType) is not null
                : field.IsSetNullable;
            bool takesNumber = field.CustomConverter is TextOrNumber && reader.TokenType == JsonTokenType.Number;
            string? error =
                reader.TokenType == JsonTokenType.Null
                    ? takesNull
                        ? null
                        : $"{inside} is null"
                    : takesNumber
                        ? null
                        : Find(ref reader, type.Options.GetTypeInfo(field.PropertyType), inside);
            if (error is not null)
            {
                return error;
            }
        }

        return type.Properties.FirstOrDefault(field => field.IsRequired && !seen.Contains(field.Name)) is { } missing
            ? $"{(place.Length == 0 ? "the body" : place)} lacks the required field {missing.Name}"
            : null;
    }

    private static string? FindInList(ref Utf8JsonReader reader, JsonTypeInfo type, string place)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            return Wrong(place, "a list");
        }

        JsonTypeInfo element = type.Options.GetTypeInfo(type.ElementType!);
        for (int index = 0; reader.Read() && reader.TokenType != JsonTokenType.EndArray; index++)
        {
            if (Find(ref reader, element, $"{place}[{index}]") is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private static string? FindInValue(ref Utf8JsonReader reader, Type type, string place)
    {
        if (type == typeof(string))
        {
            return reader.TokenType == JsonTokenType.String ? null : Wrong(place, "text");
        }

        if (type == typeof(bool))
        {
            return reader.TokenType is JsonTokenType.True or JsonTokenType.False ? null : Wrong(place, "true or false");
        }

        bool isNumber = reader.TokenType == JsonTokenType.Number;
        if (type == typeof(double))
        {
            return isNumber ? null : Wrong(place, "a number");
        }

        if (type == typeof(int) || type == typeof(long))
        {
            return isNumber && (type == typeof(int) ? reader.TryGetInt32(out _) : reader.TryGetInt64(out _))
                ? null
                : Wrong(place, "an integer in the allowed range");
        }

        reader.Skip();
        return null;
    }

    private static string Wrong(string place, string expected) => $"{(place.Length == 0 ? "the body" : place)} is not {expected}";
}
