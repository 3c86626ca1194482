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

    /// <summary>How a group assigns that the client makes. Who joins messages of several topics by key counts on getting the same partitions of each.</summary>
    /// <param name="strategy">Of either protocol, as clients name it.</param>
    public static Assignor AssignorOf(string? strategy) => strategy switch
    {
        "range" => Assignor.Range,
        "roundrobin" => Assignor.RoundRobin,
        _ => Assignor.Sticky,
    };

    /// <summary>Strategies that come with clients and only share partitions out, which the broker can do for them. The last is that of kafkajs.</summary>
    public static bool IsBuiltIn(string strategy) => strategy is "range" or "roundrobin" or "sticky" or "cooperative-sticky" or "RoundRobinAssigner";

    /// <summary>Null for what is none.</summary>
    public static Subscription? Read(byte[] metadata)
    {
        BodyReader head = new(new(metadata), 0, isFlexible: false);
        short version = head.Int16();
        return head.IsBroken ? null : Read(head.Rest, version) ?? Read(head.Rest, 0); // kafka-go says 1 and leaves out what that adds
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
    /// <summary>Those that the client may read; none when it is of another protocol than that of consumers.</summary>
    public static TopicPartition[] PartitionsIn(byte[] share, ClientNames names)
    {
        BodyReader from = new(new(share), 0, isFlexible: false);
        from.Int16(); // all versions begin alike
        Assignment read = new(ref from);
        return from.IsBroken ? [] : [.. read.Topics.SelectMany(one => names.Find(one.Name, AccessActions.Consume, out TopicImage? topic) == KafkaError.None
            ? one.Partitions.Select(partition => new TopicPartition(topic!.Id, new PartitionIndex(partition)))
            : [])];
    }

    public static byte[] Write(ClientNames names, IEnumerable<TopicPartition> partitions)
    {
        IEnumerable<IGrouping<string, TopicPartition>> topics = partitions.GroupBy(one => names.ShowsTopic(one.Topic, out string name) ? name : string.Empty).Where(static topic => topic.Key.Length > 0);
        return Answer.Pack(new Assignment { Topics = [.. topics.Select(static topic => new Topic { Name = topic.Key, Partitions = [.. topic.Select(static one => one.Partition.Value)] })] });
    }
}
