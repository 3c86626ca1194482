using System.Text.Json;

namespace GoQueue.Broker.Tracing;

/// <summary>What one node asks another about what it has recorded. JSON, like the lines of the answer; everything that is given has to hold.</summary>
internal sealed record TraceQuestion
{
    /// <summary>Places as trace ids: only steps of these messages, and of those that came from there. Null: of any.</summary>
    public IReadOnlyList<string>? Places { get; init; }

    /// <summary>Only steps that name this trace id.</summary>
    public string? TraceId { get; init; }

    public string? Topic { get; init; }

    public string? Key { get; init; }

    /// <summary>Milliseconds since 1970.</summary>
    public long From { get; init; }

    public long Until { get; init; }

    public IReadOnlyList<TraceStep>? Steps { get; init; }

    /// <summary>The newest that fit. 0: only the figures of the node.</summary>
    public int MaxLines { get; init; }

    /// <summary>Null for what no node of this version asks.</summary>
    public static TraceQuestion? Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, TraceJson.Default.TraceQuestion);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Write() => JsonSerializer.SerializeToUtf8Bytes(this, TraceJson.Default.TraceQuestion);
}

/// <summary>First line of every answer.</summary>
internal sealed record TraceNodeFigures
{
    public long Bytes { get; init; }

    public long MaxBytes { get; init; }

    public long Recorded { get; init; }

    public long Dropped { get; init; }

    public long Oldest { get; init; }
}
