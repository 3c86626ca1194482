using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups;

/// <summary>What an SQS queue requires of its topic. Checked before a proposal, so that stored commands replay unchanged.</summary>
public static class QueueTopics
{
    public const long DeduplicationMillis = 5 * 60 * 1000;

    /// <summary>Returns whether a message comes from an SQS client.</summary>
    public static bool IsSent(in Record record) => record.Headers.TryGetLast("goqueue-sqs-id"u8, out _);

    /// <summary>Returns the partition of a keyed message. A FIFO queue of an earlier release uses only the first one.</summary>
    public static PartitionIndex PartitionOf(MetadataImage image, TopicImage topic, in Record record) =>
        topic.Partitions.Count > 1
        && QueueSettings.IsFifo(topic.Name)
        && IsSent(record)
        && QueueSettings.FindGroup(image, topic.Name)?.Settings!.Queue!.RoutesByKey() is not true
            ? default
            : topic.PartitionOf(record.Key);

    /// <summary>Describes the properties of a topic that would break a guarantee of its queue.</summary>
    public static IEnumerable<string> ConflictsOf(string name, TopicSettings settings, int partitions)
    {
        if (QueueSettings.IsFifo(name) && settings.DeduplicationWindowMillis < DeduplicationMillis)
        {
            yield return "a deduplication window below five minutes";
        }

        if (settings.CleanupPolicy.Compacts())
        {
            yield return "compaction, which would remove messages";
        }

        // Added partitions would move keys.
        if (QueueSettings.IsFifo(name) && partitions > 1)
        {
            yield return $"{partitions} partitions, which would split the message groups of a FIFO queue";
        }
    }

    /// <summary>Returns InvalidConfiguration if a creation or a change gives the topic of a queue a new conflict, otherwise null.</summary>
    public static Error? Check(MetadataImage image, string name, TopicSettings settings, int partitions)
    {
        if (image.TryGetTopic(name, out TopicImage? topic) && settings.IsSnsLog)
        {
            return SnsLogs.CheckChange(topic, settings, partitions);
        }

        IEnumerable<string> existing = topic is null ? [] : ConflictsOf(name, topic.Settings, topic.Partitions.Count);
        bool movesKeys = topic?.Partitions.Count > 1 && topic.Settings.Partitioner != settings.Partitioner;
        return
            QueueSettings.FindGroup(image, name) is { } group
            && (
                movesKeys && group.Settings!.Queue!.RoutesByKey()
                    ? "another partitioner, which would split its message groups"
                    : ConflictsOf(name, settings, partitions).Except(existing).FirstOrDefault()
            )
                is { } conflict
            ? new Error(
                ErrorCode.InvalidConfiguration,
                $"group {group.Name} makes topic {name} an SQS queue, so the topic cannot have {conflict}"
            )
            : null;
    }
}
