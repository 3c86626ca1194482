using System.Globalization;
using GoQueue.Metadata.Topics;

namespace GoQueue.Sqs.Queues;

/// <summary>Relates MaximumMessageSize to the limit of the topic, which is lower if the queue has adopted the topic.</summary>
internal static class MessageSize
{
    /// <summary>Has space for the headers that store the attribute types and the origin of a dead letter.</summary>
    public const int TopicLimit = AttributeRules.MaxMessageBytes + (128 << 10);

    /// <summary>What the batch header, the ids, the sender and a usual trace header add to a message.</summary>
    private const int Overhead = 1024;

    public static int Of(SqsQueue queue) => Math.Min(queue.Number(AttributeRules.MaximumMessageSize), CapacityOf(queue.Topic));

    /// <summary>Returns the topic limit that normalized attributes need; null if the topic's current limit is sufficient.</summary>
    public static int? RequiredLimit(TopicImage topic, Dictionary<string, string> attributes)
    {
        int size = int.Parse(attributes.GetValueOrDefault(AttributeRules.MaximumMessageSize, "0"), CultureInfo.InvariantCulture);
        return size > CapacityOf(topic) ? size + Overhead : null;
    }

    private static int CapacityOf(TopicImage topic) => Math.Max(0, topic.Settings.MaxMessageBytes - Overhead);
}
