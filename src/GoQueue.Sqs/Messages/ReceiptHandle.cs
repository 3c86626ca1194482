using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Recovery;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Messages;

/// <summary>
/// The broker's receipt, followed by the receive time, the message's leader epoch and a checksum. A late receipt acts on a message by its
/// position, so the checksum keeps a damaged handle, or one of an earlier queue with the same topic, from deleting another message.
/// </summary>
/// <param name="Epoch">Null below format level 5.</param>
internal readonly record struct ReceiptHandle(Receipt Receipt, UnixMillis ReceivedAt, LeaderEpoch? Epoch)
{
    private const int MaxSuffixBytes = sizeof(long) + sizeof(int) + sizeof(uint);

    private static readonly int ReceiptLength = default(Receipt).ToString().Length;

    public static ReceiptHandle Parse(SqsQueue queue, string text)
    {
        Span<byte> suffix = stackalloc byte[MaxSuffixBytes];
        if (
            text.Length > ReceiptLength
            && Base64Url.IsValid(text.AsSpan(0, ReceiptLength))
            && Base64Url.IsValid(text.AsSpan(ReceiptLength))
            && Receipt.TryParse(text.AsSpan(0, ReceiptLength), out Receipt receipt)
            && Base64Url.TryDecodeFromChars(text.AsSpan(ReceiptLength), suffix, out int length)
            && receipt.Count == 1
            && receipt.Partition.Topic == queue.Topic.Id
        )
        {
            LeaderEpoch? epoch =
                length == MaxSuffixBytes ? new LeaderEpoch(BinaryPrimitives.ReadInt32BigEndian(suffix[sizeof(long)..])) : null;
            ReceiptHandle handle = new(receipt, new UnixMillis(BinaryPrimitives.ReadInt64BigEndian(suffix)), epoch);
            if (handle.ToText(queue) == text)
            {
                return handle;
            }
        }

        throw Invalid(text);
    }

    public static SqsException Invalid(string text) =>
        new(SqsErrorCode.ReceiptHandleIsInvalid, $"The input receipt handle \"{SqsException.Quote(text)}\" is not a valid receipt handle.");

    public string ToText(SqsQueue queue)
    {
        Span<byte> suffix = stackalloc byte[Epoch is null ? MaxSuffixBytes - sizeof(int) : MaxSuffixBytes];
        BinaryPrimitives.WriteInt64BigEndian(suffix, ReceivedAt.Value);
        BinaryPrimitives.WriteInt32BigEndian(suffix[sizeof(long)..], Epoch?.Value ?? 0);
        ReadOnlySpan<byte> fields = suffix[..^sizeof(uint)];

        string receipt = Receipt.ToString();
        Span<byte> hashed = stackalloc byte[128];
        queue.Group.Id.Value.TryWriteBytes(hashed);
        fields.CopyTo(hashed[16..]);
        int length = 16 + fields.Length + Encoding.ASCII.GetBytes(receipt, hashed[(16 + fields.Length)..]);
        BinaryPrimitives.WriteUInt32BigEndian(suffix[fields.Length..], Murmur3.Hash(hashed[..length]));
        return receipt + Base64Url.EncodeToString(suffix);
    }

    /// <summary>
    /// Returns whether the position still has the received message. A restore, a forced promotion or a recovery can have given it to
    /// another message. Each of them skips many leader epochs.
    /// </summary>
    public async ValueTask<bool> IsInLogAsync(SqsCall call, SqsQueue queue)
    {
        if (Epoch is not { } epoch)
        {
            return call.Image is { Level: < FeatureLevel.HandleEpochs } or { Backup: not { RestoredCut.Length: > 0 } };
        }

        LeaderEpoch? current = queue.Topic.Partitions.ElementAtOrDefault(Receipt.Partition.Partition.Value)?.LeaderEpoch;
        if (current is null || (current >= epoch && current.Value.Value - epoch.Value < SurvivorMetadata.VersionGap / 2))
        {
            return true;
        }

        // A fetch beyond the end reports where the epoch ends.
        FetchRequest beyond = new(Receipt.Partition, new Offset(long.MaxValue), 1, TimeSpan.Zero) { LastEpoch = epoch };
        using FetchResult end = await call.Broker.Routes.FetchAsync(beyond, call.Caller.Gone);
        return end.Error.Code switch
        {
            ErrorCode.LogTruncated => Receipt.First < end.NextOffset,
            ErrorCode.UnknownLeaderEpoch => false,
            _ => throw SqsException.From(end.Error),
        };
    }
}
