using System.Text.Json;

namespace GoQueue.Broker.Tracing;

/// <summary>A JSON query for another node's trace events. All given criteria must match.</summary>
internal sealed record TraceQuery
{
    /// <summary>Locations encoded as trace ids. Matches the events of these messages and of their copies; null matches all.</summary>
    public IReadOnlyList<string>? Places { get; init; }

    /// <summary>Matches only events with this trace id.</summary>
    public string? TraceId { get; init; }

    public string? Topic { get; init; }

    public string? Key { get; init; }

    /// <summary>Milliseconds since 1970.</summary>
    public long From { get; init; }

    public long Until { get; init; }

    public IReadOnlyList<TraceStep>? Steps { get; init; }

    /// <summary>The maximum number of events, newest first. 0 returns only the node's statistics.</summary>
    public int MaxLines { get; init; }

    /// <summary>Parses a query. Returns null if the format is unrecognized.</summary>
    public static TraceQuery? Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, TraceJson.Default.TraceQuery);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Write() => JsonSerializer.SerializeToUtf8Bytes(this, TraceJson.Default.TraceQuery);
}

/// <summary>The node statistics in the first line of every response.</summary>
internal sealed record TraceNodeStats
{
    public long Bytes { get; init; }

    public long MaxBytes { get; init; }

    public long Recorded { get; init; }

    public long Dropped { get; init; }

    public long Oldest { get; init; }
}
