using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>
/// The broker's receipt, followed by the receive time and a checksum. A late receipt acts on a message by its position, so the checksum
/// keeps a damaged handle, or one of an earlier queue with the same topic, from deleting another message.
/// </summary>
internal readonly record struct ReceiptHandle(Receipt Receipt, UnixMillis ReceivedAt)
{
    private const int SuffixBytes = sizeof(long) + sizeof(uint);
    private const int SuffixLength = SuffixBytes / 3 * 4;

    public static ReceiptHandle Parse(SqsQueue queue, string text)
    {
        Span<byte> suffix = stackalloc byte[SuffixBytes];
        if (
            text.Length > SuffixLength
            && Base64Url.IsValid(text.AsSpan()[..^SuffixLength])
            && Base64Url.IsValid(text.AsSpan()[^SuffixLength..])
            && Receipt.TryParse(text.AsSpan()[..^SuffixLength], out Receipt receipt)
            && Base64Url.TryDecodeFromChars(text.AsSpan()[^SuffixLength..], suffix, out _)
            && receipt.Count == 1
            && receipt.Partition.Topic == queue.Topic.Id
        )
        {
            ReceiptHandle handle = new(receipt, new UnixMillis(BinaryPrimitives.ReadInt64BigEndian(suffix)));
            if (handle.ToText(queue) == text)
            {
                return handle;
            }
        }

        throw new SqsException(
            SqsErrorCode.ReceiptHandleIsInvalid,
            $"The input receipt handle \"{SqsException.Quote(text)}\" is not a valid receipt handle."
        );
    }

    public string ToText(SqsQueue queue)
    {
        string receipt = Receipt.ToString();
        Span<byte> hashed = stackalloc byte[128];
        queue.Group.Id.Value.TryWriteBytes(hashed);
        BinaryPrimitives.WriteInt64BigEndian(hashed[16..], ReceivedAt.Value);
        int length = 24 + Encoding.ASCII.GetBytes(receipt, hashed[24..]);
        Span<byte> suffix = stackalloc byte[SuffixBytes];
        BinaryPrimitives.WriteInt64BigEndian(suffix, ReceivedAt.Value);
        BinaryPrimitives.WriteUInt32BigEndian(suffix[sizeof(long)..], Murmur3.Hash(hashed[..length]));
        return receipt + Base64Url.EncodeToString(suffix);
    }
}
