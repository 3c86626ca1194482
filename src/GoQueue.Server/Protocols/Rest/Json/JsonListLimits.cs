using System.Text;
using System.Text.Json;
using GoQueue.Core;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>Applies <see cref="ListLimits"/> to the arrays and objects of a JSON body before it is deserialized.</summary>
internal static class JsonListLimits
{
    /// <summary>Stops at the first entry over a limit. A syntax error is left to the deserializer, which stops at the same byte.</summary>
    public static Error? Check(ReadOnlySpan<byte> body)
    {
        if (body.Length < ListLimits.MaxMessages)
        {
            return null;
        }

        try
        {
            Utf8JsonReader reader = new(body);
            int total = 0;
            return reader.Read() ? CheckValue(ref reader, "the body"u8, isField: false, ref total) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="isField">Whether the name is a field of the request or of its settings, and not part of a user's value.</param>
    private static Error? CheckValue(ref Utf8JsonReader reader, scoped ReadOnlySpan<byte> name, bool isField, ref int total)
    {
        if (reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
        {
            return null;
        }

        bool hasFields = reader.CurrentDepth == 0 || (isField && name.SequenceEqual("settings"u8));
        int limit = isField ? ListLimits.Of(Decode(name)) : ListLimits.MaxEntries;
        for (int count = 1; reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject); count++)
        {
            if (count > limit || ++total > ListLimits.MaxTotalEntries)
            {
                return count > limit ? ListLimits.TooLong(Decode(name), limit) : ListLimits.TooManyInTotal;
            }

            ReadOnlySpan<byte> entryName = name;
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                entryName = reader.ValueSpan;
                reader.Read();
            }

            if (CheckValue(ref reader, entryName, hasFields, ref total) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private static string Decode(ReadOnlySpan<byte> name) => Encoding.UTF8.GetString(name[..Math.Min(name.Length, 64)]);
}
