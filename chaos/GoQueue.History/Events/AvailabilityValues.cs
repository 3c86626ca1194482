using System.Text.Json.Serialization;

namespace GoQueue.History.Events;

/// <summary><c>lasting</c>: a fault is now in place, and stays until the <c>nemesis</c> event that ends it.</summary>
public sealed record LastingValue : OperationValue
{
    /// <summary>The name of the kind of fault.</summary>
    public required string Fault { get; init; }

    /// <summary>The nodes that health must name if they are outside the served core.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>The sets of healthy, fully connected nodes with a majority of the voters. The cluster must serve one of them.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> Cores { get; init; }

    public override string ToString() => $"{Fault} leaves {string.Join(" or ", Cores.Select(static core => string.Join(',', core)))}";
}

/// <summary>What an attempt tests.</summary>
public enum AttemptKind : byte
{
    /// <summary>An operation that needs one partition, or none.</summary>
    [JsonStringEnumMemberName("operation")]
    Operation,

    /// <summary>An operation on several partitions, some of which may be offline.</summary>
    [JsonStringEnumMemberName("partial")]
    Partial,

    [JsonStringEnumMemberName("ready")]
    Ready,

    [JsonStringEnumMemberName("controller")]
    Controller,

    [JsonStringEnumMemberName("health")]
    Health,
}

/// <summary>
/// <c>attempt</c>: the result of a request during a lasting fault, recorded when the request ends. The event's node received the request.
/// The event has no node if the client chose one by itself.
/// </summary>
public sealed record AttemptValue : OperationValue
{
    public required AttemptKind Kind { get; init; }

    /// <summary>Describes the request. Repetitions of a request have the same text.</summary>
    public required string Request { get; init; }

    /// <summary>How long the request took.</summary>
    public long Millis { get; init; }

    /// <summary>The replicas of the partition that the request needs; null if it needs no particular partition.</summary>
    public IReadOnlyList<string>? Replicas { get; init; }

    /// <summary>How many of the <see cref="Replicas"/> a core needs to serve the partition.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MinInSync { get; init; }

    /// <summary>The nodes that health names, or the controller with its term.</summary>
    public IReadOnlyList<string>? Names { get; init; }

    public override string ToString() => Names is null ? Request : $"{Request}: {string.Join(", ", Names)}";
}
