using System.Buffers.Binary;
using System.Globalization;
using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>
/// A 64-bit id of a partition's log, which every node can compute. A re-created topic gets different ids. Followed by an offset, it forms
/// the trace id of a message that has no producer trace context.
/// </summary>
internal readonly record struct TraceLogId(ulong Value)
{
    public const int TextLength = 16;

    public static TraceLogId Of(TopicPartition partition)
    {
        Span<byte> topic = stackalloc byte[16];
        partition.Topic.Value.TryWriteBytes(topic);
        ulong mixed = Mix(
            BinaryPrimitives.ReadUInt64LittleEndian(topic)
                ^ Mix(BinaryPrimitives.ReadUInt64LittleEndian(topic[8..]) + (ulong)partition.Partition.Value)
        );
        return new TraceLogId(mixed == 0 ? 1 : mixed); // an all-zero trace id is invalid
    }

    public string IdOf(Offset offset) => string.Create(CultureInfo.InvariantCulture, $"{Value:x16}{offset.Value:x16}");

    /// <summary>Splits a trace id into log id and offset. Returns false if it cannot have that form.</summary>
    public static bool TryParse(ReadOnlySpan<char> id, out TraceLogId log, out Offset offset)
    {
        log = default;
        offset = Offset.None;
        if (
            id.Length != 2 * TextLength
            || !ulong.TryParse(id[..TextLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong value)
            || !long.TryParse(id[TextLength..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long position)
            || position < 0
        )
        {
            return false;
        }

        log = new TraceLogId(value);
        offset = new Offset(position);
        return true;
    }

    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);

    private static ulong Mix(ulong value)
    {
        value = unchecked((value ^ (value >> 33)) * 0xFF51AFD7ED558CCD);
        value = unchecked((value ^ (value >> 33)) * 0xC4CEB9FE1A85EC53);
        return value ^ (value >> 33);
    }
}
