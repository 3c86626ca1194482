using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Redriving;

/// <summary>Selects the dead-lettered messages to redrive or discard, and sets the target and rate. All given filters must match.</summary>
public sealed record RedriveChoice
{
    public const int MaxDeadLetters = 1000;

    public const int DefaultMaxRedrives = 3;

    /// <summary>Matches this exact reason, after truncation to the length shown in lists.</summary>
    public string? Reason { get; init; }

    /// <summary>Matches reasons that contain this text, ignoring case.</summary>
    public string? ReasonPart { get; init; }

    /// <summary>Matches reasons that have this pattern. See <see cref="ReasonPattern"/>.</summary>
    public string? Pattern { get; init; }

    /// <summary>Matches the group that dead-lettered the message, named without its tenant prefix.</summary>
    public string? Group { get; init; }

    public string? Key { get; init; }

    /// <summary>Matches the source topic, named without its tenant prefix. A group's dead-letter topic can have several sources.</summary>
    public string? Source { get; init; }

    /// <summary>Whether every group of the source topic receives a message, instead of only the group that dead-lettered it.</summary>
    public bool AllGroups { get; init; }

    /// <summary>Matches only these messages.</summary>
    public IReadOnlyList<DeadLetterPosition>? Letters { get; init; }

    /// <summary>The exclusive end offset per partition. Always set in a plan.</summary>
    public IReadOnlyList<long>? Ends { get; init; }

    /// <summary>The target topic. Null returns each message to its source topic.</summary>
    public string? To { get; init; }

    /// <summary>Whether to discard the messages instead of republishing them. The redrive limit then does not apply.</summary>
    public bool IsDiscard { get; init; }

    /// <summary>The maximum rate in messages per second.</summary>
    public double? Rate { get; init; }

    public long? Max { get; init; }

    /// <summary>Messages already redriven this many times are skipped.</summary>
    public int MaxRedrives { get; init; } = DefaultMaxRedrives;

    /// <summary>
    /// If set, the messages are those of an SQS queue, and this is the id of its group. Its consumers compete with the redrive.
    /// </summary>
    public Guid? QueueGroupId { get; init; }

    /// <summary>Returns the group whose settlements record which messages of the topic are no longer pending.</summary>
    internal string GroupIn(string topic) => QueueGroupId is null ? topic : QueueSettings.GroupOf(topic);

    /// <summary>Describes the filters for display.</summary>
    public override string ToString()
    {
        string[] parts =
        [
            .. Reason is null ? Array.Empty<string>() : [Reason.Length == 0 ? "without a reason" : $"reason: {Reason}"],
            .. ReasonPart is null ? Array.Empty<string>() : [$"reason contains: {ReasonPart}"],
            .. Pattern is null ? Array.Empty<string>() : [$"reason like: {Pattern}"],
            .. Group is null ? Array.Empty<string>() : [$"group: {Group}"],
            .. Source is null ? Array.Empty<string>() : [$"source: {Source}"],
            .. Key is null ? Array.Empty<string>() : [$"key: {Key}"],
            .. Letters is null ? Array.Empty<string>() : [$"{Letters.Count} individual messages"],
        ];
        return parts.Length == 0 ? "all" : string.Join("; ", parts);
    }
}

/// <summary>The partition and offset of a dead-lettered message.</summary>
public readonly record struct DeadLetterPosition(int Partition, long Offset);
