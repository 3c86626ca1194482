using System.Text.Json;
using Avro;

namespace GoQueue.Schemas.AvroSchemas;

/// <summary>
/// Validates a payload against its writer schema and optionally renders it as JSON. The library's reader is avoided because it allocates an
/// object per value and trusts the lengths in the payload.
/// </summary>
internal readonly struct AvroWalk(Utf8JsonWriter? json)
{
    public bool Read(ref PayloadReader from, Schema? schema)
    {
        if (!from.Check.Step())
        {
            return false;
        }

        switch (schema?.Tag)
        {
            case null:
                return from.Check.Fail("the schema uses a type that is not defined");
            case Schema.Type.Null:
                json?.WriteNullValue();
                return true;
            case Schema.Type.Boolean:
                return ReadBoolean(ref from);
            case Schema.Type.Int or Schema.Type.Long:
                return ReadNumber(ref from, schema.Tag == Schema.Type.Int);
            case Schema.Type.Float:
                bool isSingle = from.TryReadSingle(out float single);
                json?.WriteAny(single);
                return isSingle;
            case Schema.Type.Double:
                bool isDouble = from.TryReadDouble(out double number);
                json?.WriteAny(number);
                return isDouble;
            case Schema.Type.Bytes:
                return from.TryReadZigzag(out long size) && ReadBytes(ref from, size);
            case Schema.Type.Fixed:
                return ReadBytes(ref from, ((FixedSchema)schema).Size);
            case Schema.Type.String:
                bool isText = from.TryReadZigzag(out long length) & from.TryReadText(length, out ReadOnlySpan<byte> text);
                json?.WriteStringValue(text);
                return isText;
            case Schema.Type.Enumeration:
                return ReadSymbol(ref from, (EnumSchema)schema);
            case Schema.Type.Union:
                return ReadUnion(ref from, (UnionSchema)schema);
            case Schema.Type.Array:
                return ReadItems(ref from, ((ArraySchema)schema).ItemSchema, isMap: false);
            case Schema.Type.Map:
                return ReadItems(ref from, ((MapSchema)schema).ValueSchema, isMap: true);
            default:
                return ReadRecord(ref from, (RecordSchema)schema);
        }
    }

    private bool ReadBoolean(ref PayloadReader from)
    {
        if (!from.TryTake(1, out ReadOnlySpan<byte> one))
        {
            return false;
        }

        json?.WriteBooleanValue(one[0] == 1);
        return one[0] <= 1 || from.Check.Fail($"{one[0]} found, but a boolean must be 0 or 1");
    }

    private bool ReadNumber(ref PayloadReader from, bool isInt)
    {
        if (!from.TryReadZigzag(out long value))
        {
            return false;
        }

        json?.WriteNumberValue(value);
        return !isInt || value == (int)value || from.Check.Fail($"{value} does not fit an int");
    }

    private bool ReadBytes(ref PayloadReader from, long size)
    {
        bool isThere = from.TryTake(size, out ReadOnlySpan<byte> bytes);
        json?.WriteBase64StringValue(bytes);
        return isThere;
    }

    private bool ReadSymbol(ref PayloadReader from, EnumSchema schema)
    {
        if (!from.TryReadZigzag(out long index) || (ulong)index >= (ulong)schema.Count)
        {
            return from.Check.Fail($"{schema.Name} has {schema.Count} symbols, so index {index} is out of range");
        }

        json?.WriteStringValue(schema[(int)index]);
        return true;
    }

    private bool ReadUnion(ref PayloadReader from, UnionSchema schema) =>
        from.TryReadZigzag(out long index)
        && (
            (ulong)index < (ulong)schema.Count
            || from.Check.Fail($"the union has {schema.Count} branches, so index {index} is out of range")
        )
        && Read(ref from, schema[(int)index]);

    /// <summary>Reads blocks of items. Each starts with a count; a negative count is followed by the size in bytes.</summary>
    private bool ReadItems(ref PayloadReader from, Schema item, bool isMap)
    {
        long done = 0;
        WriteStart(isMap);
        while (true)
        {
            if (!from.TryReadZigzag(out long count) || (count < 0 && !from.TryReadZigzag(out _)))
            {
                return false;
            }

            if (count == 0)
            {
                WriteEnd(isMap);
                return true;
            }

            for (long left = count < 0 ? -count : count; left != 0; left--, done++)
            {
                if (isMap && !ReadKey(ref from))
                {
                    return false;
                }

                if (!Read(ref from, item))
                {
                    return from.Check.At(done.ToString());
                }
            }
        }
    }

    private bool ReadKey(ref PayloadReader from)
    {
        bool isKey = from.TryReadZigzag(out long length) & from.TryReadText(length, out ReadOnlySpan<byte> key);
        json?.WritePropertyName(key);
        return isKey;
    }

    private bool ReadRecord(ref PayloadReader from, RecordSchema schema)
    {
        WriteStart(isObject: true);
        foreach (Field field in schema.Fields)
        {
            json?.WritePropertyName(field.Name);
            if (!Read(ref from, field.Schema))
            {
                return from.Check.At(field.Name);
            }
        }

        WriteEnd(isObject: true);
        return true;
    }

    private void WriteStart(bool isObject)
    {
        if (isObject)
        {
            json?.WriteStartObject();
        }
        else
        {
            json?.WriteStartArray();
        }
    }

    private void WriteEnd(bool isObject)
    {
        if (isObject)
        {
            json?.WriteEndObject();
        }
        else
        {
            json?.WriteEndArray();
        }
    }
}
