using System.Buffers.Binary;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// Computes a delayed message's deduplication key: its message ID, or its producer and request number. Delayed messages are outside the
/// producer's sequence in the log, so that pair is tracked like a message ID.
/// </summary>
internal static class DelayedIds
{
    /// <summary>A prefix that cannot collide with client-assigned IDs, which are UTF-8.</summary>
    private const byte OfProducer = 0xFF;

    /// <param name="index">The index of the message in its request.</param>
    /// <exception cref="RequestRejectedException">The request has a producer, but the topic has no deduplication window.</exception>
    public static IdHash Of(
        in ParsedMessage message,
        ReadOnlySpan<byte> body,
        ByteArena arena,
        TopicImage topic,
        ProducerIdentity? producer,
        int index
    )
    {
        if (message.Id is { } own)
        {
            return IdHash.Of(own.Of(body, arena));
        }

        if (producer is not { } known)
        {
            return IdHash.None;
        }

        if (topic.Settings.DeduplicationWindowMillis == 0)
        {
            throw new RequestRejectedException(
                ErrorCode.InvalidArgument,
                $"topic {topic.Name} has no deduplication window, so a retried delayed message cannot be deduplicated: set its "
                    + "deduplicationWindow, or omit producer and number"
            );
        }

        Span<byte> id = stackalloc byte[1 + sizeof(long) + sizeof(short) + sizeof(int)];
        id[0] = OfProducer;
        BinaryPrimitives.WriteInt64BigEndian(id[1..], known.Id.Value);
        BinaryPrimitives.WriteInt16BigEndian(id[9..], known.Epoch);
        BinaryPrimitives.WriteInt32BigEndian(id[11..], index);
        return IdHash.Of(id);
    }
}
