using System.Buffers.Text;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Encodes the resume offsets of all partitions as a base64url pagination cursor.</summary>
internal static class BrowseCursor
{
    private const byte Version = 1;
    private const int HeadSize = 1 + 16 + 1;
    private const int LongestNumber = 10;

    public static string Of(TopicId topic, bool isNewestFirst, IReadOnlyList<PartitionWalk> walks)
    {
        byte[] bytes = new byte[HeadSize + (walks.Count * LongestNumber)];
        bytes[0] = Version;
        topic.Value.TryWriteBytes(bytes.AsSpan(1), bigEndian: true, out _);
        bytes[HeadSize - 1] = isNewestFirst ? (byte)1 : (byte)0;
        int length = HeadSize;
        foreach (PartitionWalk walk in walks)
        {
            length += Varint.Write(bytes.AsSpan(length), walk.Cursor.Value);
        }

        return Base64Url.EncodeToString(bytes.AsSpan(0, length));
    }

    /// <summary>
    /// Returns one offset per partition; none for a partition that was not read yet. Codes: InvalidArgument if the cursor belongs to
    /// another query.
    /// </summary>
    public static Result<Offset[]> Read(string text, TopicId topic, bool isNewestFirst, int partitions)
    {
        Error other = new(
            ErrorCode.InvalidArgument,
            "the cursor does not match the current topic, order or partition: start again without a cursor"
        );
        if (!Base64Url.IsValid(text, out int size) || size < HeadSize)
        {
            return other;
        }

        ReadOnlySpan<byte> bytes = Base64Url.DecodeFromChars(text);
        if (
            bytes[0] != Version
            || new Guid(bytes.Slice(1, 16), bigEndian: true) != topic.Value
            || bytes[HeadSize - 1] != (isNewestFirst ? 1 : 0)
        )
        {
            return other;
        }

        Offset[] positions = new Offset[partitions];
        ReadOnlySpan<byte> rest = bytes[HeadSize..];
        for (int i = 0; i < partitions; i++)
        {
            if (!Varint.TryRead(rest, out long value, out int consumed) || value < Offset.None.Value)
            {
                return other;
            }

            positions[i] = new Offset(value);
            rest = rest[consumed..];
        }

        return rest.IsEmpty ? positions : other;
    }
}
