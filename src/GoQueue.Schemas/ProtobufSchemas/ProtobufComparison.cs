using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>
/// Checks whether one Protobuf schema can read messages written with another. Fields may be added or removed, because numbers identify
/// them. A field may change only to a type with the same encoding, and the reader must define every message type of the writer.
/// </summary>
internal sealed class ProtobufComparison
{
    private readonly HashSet<(ProtoMessage, ProtoMessage)> seen = [];
    private readonly Queue<(ProtoMessage Expected, ProtoMessage Written)> pending = [];

    public static IReadOnlyList<string> Compare(ProtoModel reader, ProtoModel writer, CompatibilityFindings findings) =>
        [.. new ProtobufComparison().CompareAll(reader, writer, findings).Take(CompatibilityFindings.MaxCount)];

    /// <summary>Compares the writer's own message types and every imported type that their fields use, each pair once.</summary>
    private IEnumerable<string> CompareAll(ProtoModel reader, ProtoModel writer, CompatibilityFindings findings)
    {
        foreach (ProtoMessage written in writer.Own.Where(static message => !message.IsMapEntry))
        {
            if (reader.Message(written.Name) is { } expected)
            {
                Enqueue(expected, written);
            }
            else
            {
                yield return $"{written.Name}: the writer may write this message type, which the reader does not define";
            }
        }

        while (pending.TryDequeue(out (ProtoMessage Expected, ProtoMessage Written) pair))
        {
            findings.Spend(16 * (1 + pair.Expected.Fields.Count + pair.Written.Fields.Count));
            foreach (string reason in CompareFields(pair.Expected, pair.Written).Concat(CompareOneOfs(pair.Expected, pair.Written)))
            {
                yield return reason;
            }
        }
    }

    private void Enqueue(ProtoMessage? expected, ProtoMessage? written)
    {
        if (expected is not null && written is not null && seen.Add((expected, written)))
        {
            pending.Enqueue((expected, written));
        }
    }

    private IEnumerable<string> CompareFields(ProtoMessage expected, ProtoMessage written)
    {
        foreach (ProtoField field in expected.Fields.Values.OrderBy(static field => field.Number))
        {
            ProtoField? other = written.Fields.GetValueOrDefault(field.Number);
            if (field.IsRequired && other is not { IsRequired: true })
            {
                yield return $"{expected.Name}.{field.Name}: the required field may be missing";
            }
            else if (other is not null && CheckField(field, other) is { } reason)
            {
                yield return $"{expected.Name}.{field.Name}: {reason}";
            }
            else
            {
                Enqueue(field.Message, other?.Message);
            }
        }

        foreach (ProtoField removed in written.Fields.Values.Where(field => field.IsRequired && !expected.Fields.ContainsKey(field.Number)))
        {
            yield return $"{written.Name}.{removed.Name}: the reader's schema lacks this required field";
        }
    }

    /// <summary>The name of a oneof is not encoded, so oneofs are matched by the numbers of their fields.</summary>
    private static IEnumerable<string> CompareOneOfs(ProtoMessage expected, ProtoMessage written)
    {
        ILookup<string, ProtoField> readerOneOfs = OneOfsOf(expected);
        foreach (IGrouping<string, ProtoField> oneOf in OneOfsOf(written))
        {
            bool remains = readerOneOfs.Contains(oneOf.Key) || oneOf.Any(field => expected.Fields.ContainsKey(field.Number));
            foreach (ProtoField removed in oneOf.Where(field => remains && !expected.Fields.ContainsKey(field.Number)))
            {
                yield return $"{written.Name}.{removed.Name}: the writer may set this field of oneof '{oneOf.Key}', but the reader's oneof lacks it";
            }
        }

        foreach (IGrouping<string, ProtoField> oneOf in readerOneOfs)
        {
            IEnumerable<ProtoField> independent = oneOf
                .Select(field => written.Fields.GetValueOrDefault(field.Number))
                .OfType<ProtoField>()
                .DistinctBy(static field => (field.OneOf, field.OneOf is null ? field.Number : 0));
            if (independent.Skip(1).Any())
            {
                yield return $"{expected.Name}.{oneOf.Key}: the writer may set several fields of this oneof, but the reader expects only one";
            }
        }
    }

    private static ILookup<string, ProtoField> OneOfsOf(ProtoMessage message) =>
        message.Fields.Values.Where(static field => field.OneOf is not null).ToLookup(static field => field.OneOf!);

    private static string? CheckField(ProtoField expected, ProtoField written)
    {
        (string kind, string other) = (EncodingOf(expected.Kind), EncodingOf(written.Kind));
        return kind != other ? $"the writer may write {Describe(written)}, but the reader expects {Describe(expected)}"
            : expected.Message is { IsMapEntry: false } && expected.Message.LocalName != written.Message?.LocalName
                ? $"the writer may write {written.Message?.Name}, but the reader expects {expected.Message.Name}"
            : expected.IsRepeated != written.IsRepeated && kind is not ("text" or "message")
                ? $"the writer may write {(written.IsRepeated ? "a list" : "one value")}, but the reader expects {(expected.IsRepeated ? "a list" : "one value")}"
            : null;
    }

    /// <summary>Returns the encoding of a field type. Types with the same result are wire-compatible.</summary>
    private static string EncodingOf(Kind kind) =>
        kind switch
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
