using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>Which messages are looked for; everything that is given has to hold.</summary>
public sealed record TraceSearch
{
    public const int MaxLimit = 1000;

    /// <summary>Topics that may be spoken of. Null: all.</summary>
    public Func<string, bool>? MaySee { get; init; }

    public string? Topic { get; init; }

    public PartitionIndex? Partition { get; init; }

    /// <summary>With topic and partition.</summary>
    public Offset? Offset { get; init; }

    public string? Key { get; init; }

    /// <summary>Something happened at that time or later.</summary>
    public UnixMillis? From { get; init; }

    /// <summary>Something happened before.</summary>
    public UnixMillis? To { get; init; }

    public MessageStatus? Status { get; init; }

    public TimeSpan MinDuration { get; init; }

    /// <summary>Messages at most, the newest; 1 to <see cref="MaxLimit"/>.</summary>
    public required int Limit { get; init; }
}
