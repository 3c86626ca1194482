namespace GoQueue.History.Events;

/// <summary>One line of a history.</summary>
/// <remarks>
/// A request is two events of one process: <see cref="EventType.Invoke"/> before it is sent, and an outcome after its response. A process
/// has at most one open operation. After <see cref="EventType.Info"/>, its number is never reused.
/// </remarks>
public sealed record HistoryEvent
{
    /// <summary>The sequence number in the history, from 0, without gaps.</summary>
    public required long Index { get; init; }

    /// <summary>Nanoseconds since the start of the run, on the one monotonic clock of the harness.</summary>
    public required long Time { get; init; }

    /// <summary>The client's process number, from 0, or <see cref="HistoryProcess.Harness"/>.</summary>
    public required int Process { get; init; }

    public required EventType Type { get; init; }

    public required Operation Operation { get; init; }

    /// <summary>The request or response data, of the type given by <see cref="Operations.ValueType"/>.</summary>
    public required OperationValue Value { get; init; }

    /// <summary>Why it failed or is unknown: the stable code of the product where there is one, else words of the client.</summary>
    public string? Error { get; init; }

    /// <summary>The node that responded or was observed.</summary>
    public string? Node { get; init; }

    /// <summary>Free text for human readers, which the checker ignores.</summary>
    public IReadOnlyDictionary<string, string>? Extra { get; init; }

    /// <summary>Line in the file it was read from, from 1; 0 when it never was in a file.</summary>
    public long Line { get; init; }

    /// <summary>The value as <typeparamref name="T"/>.</summary>
    public T As<T>()
        where T : OperationValue => (T)Value;

    public override string ToString() =>
        $"{Index} {Time / 1_000_000}ms p{Process} {Type.ToString().ToLowerInvariant()} {Operation.Name()} {Value}{(Error is null ? "" : " " + Error)}";
}

/// <summary>Process numbers with a meaning.</summary>
public static class HistoryProcess
{
    /// <summary>The harness: nemesis, phases, observations.</summary>
    public const int Harness = -1;
}
