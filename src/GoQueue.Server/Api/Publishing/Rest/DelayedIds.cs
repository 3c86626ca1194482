using System.Buffers.Binary;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>
/// What a repeat of a delayed message is recognised by: its id, or the producer and number of its request. Such a message joins no sequence of its producer, which is that of the log; so the pair is remembered as an id is.
/// </summary>
internal static class DelayedIds
{
    /// <summary>No id that somebody gave a message begins with it, because those are UTF-8.</summary>
    private const byte OfProducer = 0xFF;

    /// <param name="index">Place of the message in its request.</param>
    /// <exception cref="RequestRefusedException">The topic does not remember ids, and a producer relies on them.</exception>
    public static IdHash Of(in ParsedMessage message, ReadOnlySpan<byte> body, ByteArena arena, TopicImage topic, ProducerIdentity? producer, int index)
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
            throw new RequestRefusedException(
                ErrorCode.InvalidArgument,
                    $"topic {topic.Name} has no deduplication window, so a retried delayed message cannot be deduplicated: set its "
                    + "deduplicationWindow, or omit producer and number");
        }

        Span<byte> id = stackalloc byte[1 + sizeof(long) + sizeof(short) + sizeof(int)];
        id[0] = OfProducer;
        BinaryPrimitives.WriteInt64BigEndian(id[1..], known.Id.Value);
        BinaryPrimitives.WriteInt16BigEndian(id[9..], known.Epoch);
        BinaryPrimitives.WriteInt32BigEndian(id[11..], index);
        return IdHash.Of(id);
    }
}
