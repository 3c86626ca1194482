using System.Text.Json;
using GoQueue.Core;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// Makes a declared group deliver by the rules of an SQS queue (ADR 0088). Attempts are unlimited unless the group has a dead-letter
/// topic, which can be any existing topic. Every expired lease counts as exactly one attempt. Needs format level 3.
/// </summary>
/// <param name="DelayMillis">The delay of a message that has none of its own.</param>
/// <param name="Document">The attributes and tags of the queue. The broker reads only <see cref="OwnsTopic"/> and <see cref="RoutesByKey"/>.</param>
public sealed record QueueSettings(int DelayMillis, string Document)
{
    public const int MaxDocumentBytes = 128 << 10;

    /// <summary>The longest delay: 15 minutes, in ms.</summary>
    public const int LongestDelayMillis = 15 * 60 * 1000;

    /// <summary>The number of messages that one consumer of the queue can hold.</summary>
    public const int MaxInFlight = 120_000;

    public const string FifoSuffix = ".fifo";

    private const string Suffix = ".sqs";

    internal bool IsValid =>
        DelayMillis is >= 0 and <= LongestDelayMillis && System.Text.Encoding.UTF8.GetByteCount(Document) <= MaxDocumentBytes;

    /// <summary>Returns whether CreateQueue has created the topic.</summary>
    public bool OwnsTopic() => HasFlag(nameof(OwnsTopic));

    /// <summary>Returns whether a FIFO queue sends each message group to the partition of its key, as other producers do.</summary>
    public bool RoutesByKey() => HasFlag(nameof(RoutesByKey));

    /// <summary>Returns the name of the group that makes a topic a queue.</summary>
    public static string GroupOf(string topic) => topic + Suffix;

    public static bool IsFifo(string topic) => topic.EndsWith(FifoSuffix, StringComparison.Ordinal);

    /// <summary>Returns whether both the topic and the group of a queue exist.</summary>
    public static bool Exists(MetadataImage image, string topic) => image.TryGetTopic(topic, out _) && FindGroup(image, topic) is not null;

    /// <summary>Reverses <see cref="GroupOf"/>; null for any other name.</summary>
    public static string? TopicOf(string group) => group.EndsWith(Suffix, StringComparison.Ordinal) ? group[..^Suffix.Length] : null;

    /// <summary>Returns InvalidConfiguration if the settings of a queue's group would break a guarantee of SQS, otherwise null.</summary>
    public static Error? CheckSettings(string group, GroupSettings settings)
    {
        string? rule =
            settings.Queue is null ? null
            : settings.Topics.Any(topic => GroupOf(topic) != group) ? "cannot have other topics"
            : !settings.DurableLeases ? "must have durable leases"
            : settings.DeadLetter is false ? "cannot discard failed messages"
            : (settings.MaxAttempts is null) != (settings.DeadLetterTopic is null)
                ? "needs both an attempt limit and a dead-letter topic, or neither"
            : null;
        return rule is null ? null : new Error(ErrorCode.InvalidConfiguration, $"group {group} serves an SQS queue, so it {rule}");
    }

    /// <summary>Returns PreconditionFailed for the group of an existing queue, because its clients would recreate it without its messages.</summary>
    public static Error? CheckDeletion(MetadataImage image, string group) =>
        TopicOf(group) is { } topic && Exists(image, topic)
            ? new Error(ErrorCode.PreconditionFailed, $"group {group} serves an SQS queue; use DeleteQueue, or delete the topic first")
            : null;

    /// <summary>Returns the group that makes a topic a queue, or null.</summary>
    public static GroupImage? FindGroup(MetadataImage image, string topic) =>
        image.TryGetGroup(GroupOf(topic), out GroupImage? group) && group.Settings?.Queue is not null && group.Declares(topic)
            ? group
            : null;

    private bool HasFlag(string name)
    {
        using JsonDocument document = JsonDocument.Parse(Document);
        return document.RootElement.TryGetProperty(name, out JsonElement flag) && flag.ValueKind == JsonValueKind.True;
    }
}
