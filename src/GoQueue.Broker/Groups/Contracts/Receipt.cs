using System.Buffers.Binary;
using System.Buffers.Text;
using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Identifies one or more consecutive leased messages for settlement. Valid for one delivery.</summary>
/// <param name="Count">1 or more.</param>
public readonly record struct Receipt(TopicPartition Partition, Offset First, int Count, long Delivery)
{
    private const byte Version = 1;
    private const int Size = 1 + 16 + 4 + 8 + 4 + 8;

    /// <summary>Encodes the receipt for clients as unpadded base64url.</summary>
    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[Size];
        bytes[0] = Version;
        Partition.Topic.Value.TryWriteBytes(bytes[1..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(bytes[17..], Partition.Partition.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[21..], First.Value);
        BinaryPrimitives.WriteInt32BigEndian(bytes[29..], Count);
        BinaryPrimitives.WriteInt64BigEndian(bytes[33..], Delivery);
        return Base64Url.EncodeToString(bytes);
    }

    /// <summary>Parses the output of <see cref="ToString"/>. Returns false for any other text.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out Receipt receipt)
    {
        receipt = default;
        Span<byte> bytes = stackalloc byte[Size];
        if (
            text.Length != Base64Url.GetEncodedLength(Size)
            || !Base64Url.TryDecodeFromChars(text, bytes, out int written)
            || written != Size
            || bytes[0] != Version
        )
        {
            return false;
        }

        receipt = new Receipt(
            new TopicPartition(
                new TopicId(new Guid(bytes[1..17], bigEndian: true)),
                new PartitionIndex(BinaryPrimitives.ReadInt32BigEndian(bytes[17..]))
            ),
            new Offset(BinaryPrimitives.ReadInt64BigEndian(bytes[21..])),
            BinaryPrimitives.ReadInt32BigEndian(bytes[29..]),
            BinaryPrimitives.ReadInt64BigEndian(bytes[33..])
        );
        return receipt is { Partition.Partition.Value: >= 0, First.Value: >= 0, Count: > 0 };
    }
}
