using System.Buffers.Binary;
using GoQueue.Core;

namespace GoQueue.Client.Transport;

/// <summary>The prefix of every message on a call: one byte that says whether it is compressed, four bytes of length, big-endian.</summary>
internal static class GrpcFrame
{
    public const int PrefixBytes = 5;

    public static void WritePrefix(Span<byte> destination, int messageBytes)
    {
        destination[0] = 0;
        BinaryPrimitives.WriteUInt32BigEndian(destination[1..], (uint)messageBytes);
    }

    /// <summary>Validates a prefix and returns the length of the message that follows it.</summary>
    /// <exception cref="GoQueueException">It is compressed or too large.</exception>
    public static int CheckPrefix(ReadOnlySpan<byte> prefix, int maxMessageBytes)
    {
        if (prefix[0] != 0)
        {
            throw new GoQueueException(
                ErrorCode.MalformedRequest,
                "the server compressed a message although the client does not accept compression"
            );
        }

        uint length = BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
        return length <= maxMessageBytes
            ? (int)length
            : throw new GoQueueException(
                ErrorCode.MessageTooLarge,
                $"the server sent a message of {length} bytes; the limit is {maxMessageBytes}"
            );
    }
}
