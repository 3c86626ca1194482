namespace GoQueue.Client;

/// <summary>Filters for a trace search. A message must match all the filters that are set.</summary>
public sealed record TraceSearch
{
    /// <summary>Matches messages with an event in this topic.</summary>
    public string? Topic { get; init; }

    /// <summary>Restricts <see cref="Topic"/> to this partition.</summary>
    public int? Partition { get; init; }

    /// <summary>Matches the message at this offset. Requires the topic and the partition.</summary>
    public long? Offset { get; init; }

    /// <summary>Matches the whole message key.</summary>
    public string? Key { get; init; }

    /// <summary>Matches messages with an event at or after this time.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>Matches messages with an event before this time.</summary>
    public DateTimeOffset? To { get; init; }

    /// <summary>Matches messages with this status.</summary>
    public MessageStatus? Status { get; init; }

    /// <summary>Matches messages with at least this much time between their first and last recorded events.</summary>
    public TimeSpan MinDuration { get; init; }

    /// <summary>The maximum number of messages, 1 to 1000.</summary>
    public int Limit { get; init; } = 20;
}
