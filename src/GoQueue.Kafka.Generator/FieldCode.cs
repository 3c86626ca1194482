namespace GoQueue.Kafka.Generator;

/// <summary>Generates the C# code for one field.</summary>
internal static class FieldCode
{
    private const string Records = "records";

    /// <summary>Returns the C# type and codec method of a primitive type, or null for a struct.</summary>
    private static (string Type, string Method)? Plain(string type) =>
        type switch
        {
            "bool" => ("bool", "Boolean"),
            "int8" => ("byte", "Byte"),
            "int16" => ("short", "Int16"),
            "int32" => ("int", "Int32"),
            "int64" => ("long", "Int64"),
            "float64" => ("double", "Float64"),
            "uuid" => ("System.Guid", "Uuid"),
            "error" => ("KafkaError", "Error"),
            "text" => ("string", "Text"),
            "bytes" => ("byte[]", "Bytes"),
            _ => null,
        };

    /// <summary>
    /// Returns the C# type of a field. Records are not copied: a request references the network buffer, and a response references slices of
    /// the log.
    /// </summary>
    public static string TypeOf(Field field, Message message) =>
        field.Type == Records
            ? (message.IsRequest ? "ReadOnlySequence<byte>" : "System.Collections.Generic.IReadOnlyList<BufferSlice>")
            : (Plain(field.Type)?.Type ?? field.Type) + (field.IsArray ? "[]" : "") + (field.Nullable is null ? "" : "?");

    public static string InitialValue(Field field, Message message) =>
        field.Default is { } value ? $" = {value};"
        : field.Nullable is not null ? ""
        : field.IsArray || field.Type is "bytes" ? " = [];"
        : field.Type == "text" ? " = \"\";"
        : field.Type == Records ? (message.IsRequest ? "" : " = [];")
        : Plain(field.Type) is null ? " = new();"
        : "";

    public static string Read(Field field, Message message)
    {
        bool isNullable = field.Nullable is not null;
        if (field.Type == Records)
        {
            return message.IsRequest ? "from.Bytes()" : "from.Slices()";
        }

        if (Plain(field.Type) is { } plain)
        {
            return $"from.{(isNullable ? "Nullable" : "")}{(field.Type == "bytes" ? "ByteArray" : plain.Method)}{(field.IsArray ? "s" : "")}()";
        }

        return field.IsArray ? $"from.Array<{field.Type}>(){(isNullable ? "" : " ?? []")}"
            : isNullable ? $"from.Byte() == 1 ? new {field.Type}(ref from) : null"
            : $"new {field.Type}(ref from)";
    }

    public static string Write(Field field, Message message)
    {
        string value = field.Name;
        if (field.Nullable is { } versions && MessageWriter.Condition(versions, message, "to") is { } condition)
        {
            // the other versions cannot encode null
            value = $"{condition} ? {value} : {value} ?? {(field.IsArray || field.Type == "bytes" ? "[]" : "\"\"")}";
        }

        if (field.Type == Records)
        {
            return $"to.Records({value});";
        }

        if (Plain(field.Type) is { } plain)
        {
            return $"to.{(field is { Type: "bytes", Nullable: not null } ? "Nullable" : "")}{plain.Method}{(field.IsArray ? "s" : "")}({value});";
        }

        return field.IsArray ? $"to.Array({value});"
            : field.Nullable is null ? $"{value}.Write(to);"
            : $"to.Byte({value} is null ? byte.MaxValue : (byte)1); {value}?.Write(to);";
    }

    /// <summary>Returns an expression that is true when a tagged field has a non-default value.</summary>
    public static string IsSet(Field field) =>
        field.IsArray ? $"{field.Name} is {{ Length: > 0 }}" : $"{field.Name} != {field.Default ?? "default"}";
}
