using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Broker.Tracing;

/// <summary>
/// One line of a trace file: an event for consecutive messages. Written by <see cref="TraceLines"/>; docs/reference/tracing.md lists the
/// fields.
/// </summary>
public sealed record TraceLine
{
    private static readonly byte[] Beginning = "{\"log\":\""u8.ToArray();

    /// <summary>Names the partition's log: 16 hexadecimal digits.</summary>
    public required string Log { get; init; }

    public required long Offset { get; init; }

    public required int Count { get; init; }

    /// <summary>Milliseconds since 1970, like all times here.</summary>
    public required long Time { get; init; }

    public required TraceStep Step { get; init; }

    public required string Topic { get; init; }

    public required int Partition { get; init; }

    public required string Node { get; init; }

    public string? Group { get; init; }

    /// <summary>For a reset, distinguishes the group from a later one with the same name.</summary>
    public string? GroupId { get; init; }

    /// <summary>For a reset, the requester.</summary>
    public string? By { get; init; }

    /// <summary>Whether this is a reset, which refers to a group and an offset range rather than to messages.</summary>
    [JsonIgnore]
    public bool IsReset => Step is TraceStep.Skipped or TraceStep.Rewound;

    public string? Consumer { get; init; }

    public int Attempt { get; init; }

    public string? Reason { get; init; }

    public long? Until { get; init; }

    public long? Received { get; init; }

    public long? Stored { get; init; }

    public long? Next { get; init; }

    /// <summary>Details of the messages for which any are known.</summary>
    public IReadOnlyList<TracedMessage> Messages
    {
        get => field ?? [];
        init;
    }

    /// <summary>Parses a line. Returns null if it is torn or in another format.</summary>
    public static TraceLine? Read(ReadOnlySpan<byte> line)
    {
        try
        {
            TraceLine? step = JsonSerializer.Deserialize(line, TraceJson.Default.TraceLine);
            return step is { Count: > 0, Offset: >= 0, Log.Length: TraceLogId.TextLength } && !step.Messages.Contains(null!) ? step : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Parses only the log id and offset range, so that searches can skip most lines cheaply.</summary>
    internal static bool TryReadRange(ReadOnlySpan<byte> line, out TraceRange place)
    {
        place = default;
        int at = Beginning.Length;
        if (
            !line.StartsWith(Beginning)
            || line.Length < at + TraceLogId.TextLength
            || !ulong.TryParse(
                line.Slice(at, TraceLogId.TextLength),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out ulong log
            )
        )
        {
            return false;
        }

        line = line[(at + TraceLogId.TextLength)..];
        if (!TryReadNumber(ref line, "\",\"offset\":"u8, out long first) || !TryReadNumber(ref line, ",\"count\":"u8, out long count))
        {
            return false;
        }

        place = new TraceRange(new TraceLogId(log), first, count);
        return true;
    }

    private static bool TryReadNumber(ref ReadOnlySpan<byte> line, ReadOnlySpan<byte> name, out long number)
    {
        number = 0;
        int length = 0;
        bool isThere = line.StartsWith(name) && Utf8Parser.TryParse(line[name.Length..], out number, out length);
        line = isThere ? line[(name.Length + length)..] : line;
        return isThere;
    }
}

/// <summary>The details of one message in a trace event.</summary>
public sealed record TracedMessage
{
    public required long Offset { get; init; }

    public string? TraceParent { get; init; }

    /// <summary>The trace id field of <c>TraceParent</c>.</summary>
    [JsonIgnore]
    public string? TraceId => TraceParent is { Length: >= 35 } parent ? parent[3..35] : null;

    public string? Key { get; init; }

    /// <summary>The message timestamp, set if its append was not traced.</summary>
    public long? Published { get; init; }

    /// <summary>The message's previous location, encoded as a trace id.</summary>
    public string? From { get; init; }
}

/// <summary>A range of consecutive messages in a log.</summary>
internal readonly record struct TraceRange(TraceLogId Log, long First, long Count)
{
    public bool Contains(long offset) => offset >= First && offset < First + Count;
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    RespectNullableAnnotations = true,
    AllowDuplicateProperties = false
)]
[JsonSerializable(typeof(TraceLine))]
[JsonSerializable(typeof(TraceQuery))]
[JsonSerializable(typeof(TraceNodeStats))]
internal sealed partial class TraceJson : JsonSerializerContext;
