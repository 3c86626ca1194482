using System.ComponentModel;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>The response of GET /v1/dead-letters.</summary>
internal sealed record LetterListAnswer
{
    public required IReadOnlyList<LetterTopic> Topics { get; init; }
}

/// <summary>A dead-letter topic.</summary>
internal sealed record LetterTopic
{
    public required string Topic { get; init; }

    [Description("Dead-lettered messages that have not been redriven.")]
    public required long Letters { get; init; }

    [Description("When the oldest of these messages was dead-lettered, in milliseconds since 1970. Absent if there are none.")]
    public long? OldestMs { get; init; }

    [Description("The number of partitions that are not counted because they are unavailable. Absent if there are none.")]
    public int? UnavailablePartitions { get; init; }

    [Description("True for an SQS dead-letter queue, which StartMessageMoveTask redrives. Otherwise absent.")]
    public bool? SqsQueue { get; init; }
}

/// <summary>The response of GET /v1/dead-letters/{topic}.</summary>
internal sealed record LetterReasonsAnswer
{
    public required string Topic { get; init; }

    [Description("Most frequent first. At most 200 are listed separately; the rest are aggregated in an entry with empty strings.")]
    public required IReadOnlyList<LetterReason> Reasons { get; init; }

    [Description("The end offset of each partition at the time of the scan. Pass it to a redrive to exclude messages that arrived later.")]
    public required IReadOnlyList<long> Ends { get; init; }

    [Description("Number of offsets that were not scanned because the time budget ran out.")]
    public required long Left { get; init; }

    [Description(UnavailablePartition.ListDescription + " Their end offsets are 0.")]
    public IReadOnlyList<UnavailablePartition>? Unavailable { get; init; }
}

/// <summary>Messages that one group dead-lettered for the same reason.</summary>
internal sealed record LetterReason
{
    [Description("Truncated to 500 characters.")]
    public required string Reason { get; init; }

    [Description("With similar=true: the first line of the reasons, with * for ids and numbers. The reason is then one example.")]
    public string? Pattern { get; init; }

    public required string Group { get; init; }

    [Description("The source topic of the messages.")]
    public string? Source { get; init; }

    public long Letters { get; init; }

    public required long FirstMs { get; init; }

    public long LastMs { get; init; }

    public required LetterPlace Example { get; init; }
}

/// <summary>The partition and offset of a dead-lettered message.</summary>
internal sealed record LetterPlace
{
    public required int Partition { get; init; }

    public required long Offset { get; init; }
}
