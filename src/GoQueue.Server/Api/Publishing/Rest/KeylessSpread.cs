using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Chooses partitions: the one asked for, the one that holds the key, or the id of a message without a key, and for messages with neither one after the other.</summary>
internal sealed class KeylessSpread
{
    private uint turn;

    /// <summary>The partition whose turn it is.</summary>
    public int Next(TopicImage topic) => (int)(Interlocked.Increment(ref turn) % (uint)topic.Partitions.Count);

    /// <exception cref="RequestRefusedException">The topic has no such partition.</exception>
    public int Choose(TopicImage topic, in ParsedMessage message, ReadOnlySpan<byte> body, ByteArena arena, int? keyless = null)
    {
        if (message.Partition is { } asked)
        {
            return asked < topic.Partitions.Count ? asked : throw Refused(RestContext.UnknownPartition(topic, asked));
        }

        return message.Key is { } key ? topic.PartitionOf(key.Of(body, arena)).Value
            : message.ScheduleKey is { } scheduleKey ? topic.PartitionOf(scheduleKey).Value // where the one that it replaces is
            : message.Id is { } id ? topic.PartitionOf(id.Of(body, arena)).Value
            : keyless ?? Next(topic);
    }

    private static RequestRefusedException Refused(Error error) => new(error.Code, error.Detail);
}
