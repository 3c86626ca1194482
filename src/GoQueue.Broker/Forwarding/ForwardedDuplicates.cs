using System.Buffers.Binary;
using GoQueue.Broker.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Forwarding;

/// <summary>
/// Encodes the duplicate messages of a forwarded publish, which follow the response header (docs/internals/protocols/forwarding.md).
/// </summary>
internal static class ForwardedDuplicates
{
    private const int Size = 4 + 8 + 8;

    /// <summary>Encodes the duplicates, or returns null if there are none.</summary>
    public static IReadOnlyList<BufferSlice>? Write(in PublishReceipt receipt)
    {
        if (receipt.Duplicates is not { } repeats)
        {
            return null;
        }

        byte[] to = new byte[repeats.Length * Size];
        for (int i = 0; i < repeats.Length; i++)
        {
            Span<byte> one = to.AsSpan(i * Size, Size);
            BinaryPrimitives.WriteInt32LittleEndian(one, repeats[i].PackedIndex);
            BinaryPrimitives.WriteInt64LittleEndian(one[4..], repeats[i].Offset.Value);
            BinaryPrimitives.WriteInt64LittleEndian(one[12..], repeats[i].Timestamp.Value);
        }

        return [BufferSlice.CopyOf(to)];
    }

    /// <summary>Parses the duplicates. Returns null for empty or truncated input.</summary>
    public static DeduplicatedMessage[]? Read(ReadOnlySpan<byte> from)
    {
        if (from.IsEmpty || from.Length % Size != 0)
        {
            return null;
        }

        DeduplicatedMessage[] repeats = new DeduplicatedMessage[from.Length / Size];
        for (int i = 0; i < repeats.Length; i++)
        {
            ReadOnlySpan<byte> one = from.Slice(i * Size, Size);
            repeats[i] = DeduplicatedMessage.Unpack(
                BinaryPrimitives.ReadInt32LittleEndian(one),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(one[4..])),
                new UnixMillis(BinaryPrimitives.ReadInt64LittleEndian(one[12..]))
            );
        }

        return repeats;
    }
}
