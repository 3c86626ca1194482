using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>
/// Whether messages written with one schema can be read with another. Fields may come and go, because their numbers say what they are; what a number stands for may change only to what has the same
/// bytes, and a message type that may come has to be there.
/// </summary>
internal static class ProtobufComparison
{
    public static IReadOnlyList<string> Compare(ProtoModel reader, ProtoModel writer) =>
        [.. writer.Own.Where(static message => !message.IsMapEntry).SelectMany(written => reader.Message(written.Name) is { } expected
            ? Compare(expected, written)
            : [$"{written.Name}: the writer may write this message type, which the reader does not define"])];

    private static IEnumerable<string> Compare(ProtoMessage expected, ProtoMessage written)
    {
        foreach (ProtoField field in expected.Fields.Values.OrderBy(static field => field.Number))
        {
            if (!written.Fields.TryGetValue(field.Number, out ProtoField? other))
            {
                if (field.IsRequired)
                {
                    yield return $"{expected.Name}.{field.Name}: the required field may be missing";
                }
            }
            else if (WhyNot(field, other) is { } why)
            {
                yield return $"{expected.Name}.{field.Name}: {why}";
            }
        }

        foreach (ProtoField gone in written.Fields.Values.Where(field => !expected.Fields.ContainsKey(field.Number)).OrderBy(static field => field.Number))
        {
            if (gone.OneOf is not null && expected.Fields.Values.Any(field => field.OneOf == gone.OneOf))
            {
                yield return $"{written.Name}.{gone.Name}: the writer may set this field of oneof '{gone.OneOf}', but the reader's oneof lacks it";
            }

            if (gone.IsRequired)
            {
                yield return $"{written.Name}.{gone.Name}: the reader's schema lacks this required field";
            }
        }

        foreach (IGrouping<string, ProtoField> choice in expected.Fields.Values.Where(static field => field.OneOf is not null).GroupBy(static field => field.OneOf!))
        {
            if (choice.Count(field => written.Fields.TryGetValue(field.Number, out ProtoField? other) && other.OneOf is null) > 1)
            {
                yield return $"{expected.Name}.{choice.Key}: the writer may set several fields of this oneof, but the reader expects only one";
            }
        }
    }

    private static string? WhyNot(ProtoField expected, ProtoField written)
    {
        (string kind, string other) = (Bytes(expected.Kind), Bytes(written.Kind));
        return kind != other ? $"the writer may write {Describe(written)}, but the reader expects {Describe(expected)}"
            : expected.Message is { IsMapEntry: false } && expected.Message.Name != written.Message?.Name ? $"the writer may write {written.Message?.Name}, but the reader expects {expected.Message.Name}"
            : expected.Message is { IsMapEntry: true } entry && written.Message is { IsMapEntry: true } from ? Compare(entry, from).FirstOrDefault()
            : expected.IsRepeated != written.IsRepeated && kind is not ("text" or "message") ? $"the writer may write {(written.IsRepeated ? "a list" : "one value")}, but the reader expects {(expected.IsRepeated ? "a list" : "one value")}"
            : null;
    }

    /// <summary>Kinds with the same answer have the same bytes.</summary>
    private static string Bytes(Kind kind) => kind switch
    {
        Kind.TypeInt32 or Kind.TypeInt64 or Kind.TypeUint32 or Kind.TypeUint64 or Kind.TypeBool or Kind.TypeEnum => "varint",
        Kind.TypeSint32 or Kind.TypeSint64 => "zigzag",
        Kind.TypeFixed32 or Kind.TypeSfixed32 => "4 bytes",
        Kind.TypeFixed64 or Kind.TypeSfixed64 => "8 bytes",
        Kind.TypeString or Kind.TypeBytes => "text",
        Kind.TypeMessage => "message",
        _ => kind.ToString(),
    };

    private static string Describe(ProtoField field) => field.Message?.Name ?? field.Kind.ToString()["Type".Length..].ToLowerInvariant();
}
