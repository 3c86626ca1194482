using System.Buffers;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

internal readonly partial struct Subscription
{
    public const string ProtocolType = "consumer";

    /// <summary>
    /// Returns the assignor for a group that the client creates. Clients that join several topics by key rely on getting the same
    /// partitions of each topic.
    /// </summary>
    /// <param name="strategy">The client's name for the strategy, in either group protocol.</param>
    public static Assignor AssignorOf(string? strategy) =>
        strategy switch
        {
            "range" => Assignor.Range,
            "roundrobin" => Assignor.RoundRobin,
            _ => Assignor.Sticky,
        };

    /// <summary>
    /// Returns whether the strategy ships with clients and only distributes partitions, so the broker can run it instead.
    /// <c>RoundRobinAssigner</c> is the kafkajs name.
    /// </summary>
    public static bool IsBuiltIn(string strategy) =>
        strategy is "range" or "roundrobin" or "sticky" or "cooperative-sticky" or "RoundRobinAssigner";

    /// <summary>Parses a subscription. Returns null if the metadata is malformed.</summary>
    public static Subscription? Read(byte[] metadata)
    {
        BodyReader head = new(new(metadata), 0, isFlexible: false);
        short version = head.Int16();
        return head.IsBroken ? null : Read(head.Rest, version) ?? Read(head.Rest, 0); // kafka-go declares version 1 but omits its fields
    }

    private static Subscription? Read(ReadOnlySequence<byte> fields, short version)
    {
        BodyReader from = new(fields, version, isFlexible: false);
        Subscription read = new(ref from);
        return from.IsBroken ? null : read;
    }
}

internal readonly partial struct Assignment
{
    /// <summary>
    /// Returns the assigned partitions that the client may read, or none if the assignment is not in the consumer protocol format.
    /// </summary>
    public static TopicPartition[] PartitionsIn(byte[] share, ClientNames names)
    {
        BodyReader from = new(new(share), 0, isFlexible: false);
        from.Int16(); // all versions start with the same fields
        Assignment read = new(ref from);
        return from.IsBroken
            ? []
            :
            [
                .. read.Topics.SelectMany(one =>
                    names.Find(one.Name, AccessActions.Consume, out TopicImage? topic) == KafkaError.None
                        ? one.Partitions.Select(partition => new TopicPartition(topic!.Id, new PartitionIndex(partition)))
                        : []
                ),
            ];
    }

    public static byte[] Write(ClientNames names, IEnumerable<TopicPartition> partitions)
    {
        IEnumerable<IGrouping<string, TopicPartition>> topics = partitions
            .GroupBy(one => names.IsTopicVisible(one.Topic, out string name) ? name : string.Empty)
            .Where(static topic => topic.Key.Length > 0);
        return ResponseWriter.Pack(
            new Assignment
            {
                Topics =
                [
                    .. topics.Select(static topic => new Topic
                    {
                        Name = topic.Key,
                        Partitions = [.. topic.Select(static one => one.Partition.Value)],
                    }),
                ],
            }
        );
    }
}
