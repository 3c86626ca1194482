using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Chooses a message's partition: the explicit partition, else by key, else by message ID, else round-robin.</summary>
internal sealed class PartitionChooser(IMetadataView metadata, BrokerPorts broker)
{
    private uint turn;

    public WritablePartitions Writable => new(metadata.Image, broker.IsOpen ? broker.Api.FullNodes() : NodeList.Empty);

    /// <summary>Returns the next round-robin partition that can commit.</summary>
    public int Next(TopicImage topic) => Writable.ChoosePartition(topic, Interlocked.Increment(ref turn)).Value;

    /// <summary>Returns a random message ID whose partition can commit.</summary>
    public string NewMessageId(TopicImage topic) => Writable.ChooseMessageId(topic, static () => Guid.NewGuid().ToString());

    /// <exception cref="RequestRejectedException">The topic has no such partition.</exception>
    public int Choose(TopicImage topic, in ParsedMessage message, ReadOnlySpan<byte> body, ByteArena arena, int? keyless = null)
    {
        if (message.Partition is { } asked)
        {
            return asked < topic.Partitions.Count ? asked : throw Refused(RestContext.UnknownPartition(topic, asked));
        }

        return message.Key is { } key ? topic.PartitionOf(key.Of(body, arena)).Value
            : message.ScheduleKey is { } scheduleKey ? topic.PartitionOf(scheduleKey).Value // the partition of the replaced message
            : message.Id is { } id ? topic.PartitionOf(id.Of(body, arena)).Value
            : keyless ?? Next(topic);
    }

    private static RequestRejectedException Refused(Error error) => new(error.Code, error.Detail);
}
