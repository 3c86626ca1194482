using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace GoQueue.Schemas.ProtobufSchemas;

/// <summary>Validates bytes against a message type. Unknown fields are allowed, as usual in Protobuf.</summary>
internal static class ProtobufWalk
{
    public const int Varint = 0;
    public const int EightBytes = 1;
    public const int Delimited = 2;
    public const int FourBytes = 5;

    public static bool Read(ref PayloadReader from, ProtoMessage message)
    {
        if (!from.Check.Step())
        {
            return false;
        }

        int required = 0;
        while (!from.IsAtEnd)
        {
            if (!TryReadTag(ref from, out int number, out int wire))
            {
                return false;
            }

            if (!message.Fields.TryGetValue(number, out ProtoField? field))
            {
                if (!TrySkip(ref from, wire))
                {
                    return false;
                }

                continue;
            }

            required += field.IsRequired ? 1 : 0;
            if (!ReadField(ref from, field, wire))
            {
                return from.Check.At(field.Name);
            }
        }

        return required >= message.RequiredCount || from.Check.Fail("a required field is missing");
    }

    public static bool TryReadTag(ref PayloadReader from, out int number, out int wire)
    {
        bool isThere = from.TryReadVarint(out ulong tag);
        number = (int)(tag >> 3);
        wire = (int)(tag & 7);
        return isThere && ((tag <= uint.MaxValue && number > 0) || from.Check.Fail($"{tag} is not a valid field tag"));
    }

    public static bool TrySkip(ref PayloadReader from, int wire) =>
        wire switch
        {
            Varint => from.TryReadVarint(out _),
            EightBytes => from.TryTake(8, out _),
            FourBytes => from.TryTake(4, out _),
            Delimited => from.TryReadVarint(out ulong length) && from.TryTake((long)length, out _),
            _ => from.Check.Fail($"wire type {wire} is not known"),
        };

    /// <summary>Returns the wire type of a field type.</summary>
    public static int WireOf(Kind kind) =>
        kind switch
        {
            Kind.TypeDouble or Kind.TypeFixed64 or Kind.TypeSfixed64 => EightBytes,
            Kind.TypeFloat or Kind.TypeFixed32 or Kind.TypeSfixed32 => FourBytes,
            Kind.TypeString or Kind.TypeBytes or Kind.TypeMessage => Delimited,
            Kind.TypeGroup => 3,
            _ => Varint,
        };

    private static bool ReadField(ref PayloadReader from, ProtoField field, int wire)
    {
        int expected = WireOf(field.Kind);
        bool isPacked = wire == Delimited && expected != Delimited && field.IsRepeated;
        if (wire != expected && !isPacked)
        {
            return from.Check.Fail($"wire type {wire} found, {expected} expected");
        }

        if (wire != Delimited)
        {
            return TrySkip(ref from, wire);
        }

        if (
            !from.TryReadVarint(out ulong length)
            || !(
                field.Kind == Kind.TypeString
                    ? from.TryReadText((long)length, out ReadOnlySpan<byte> value)
                    : from.TryTake((long)length, out value)
            )
        )
        {
            return false;
        }

        PayloadReader inner = new(value, from.Check);
        return field.Message is not null ? Read(ref inner, field.Message) : !isPacked || ReadPacked(ref inner, expected);
    }

    private static bool ReadPacked(ref PayloadReader from, int wire)
    {
        while (!from.IsAtEnd)
        {
            if (!TrySkip(ref from, wire))
            {
                return false;
            }
        }

        return true;
    }
}
