using GoQueue.History.Events;

namespace GoQueue.History.Format;

/// <summary>Records events in the order of the calls. Thread-safe.</summary>
public interface IHistoryRecorder
{
    /// <summary>
    /// Records an event and returns it with its index and time. Record an invocation before sending the request and an outcome after the
    /// response, so that the two events enclose the operation.
    /// </summary>
    /// <exception cref="ArgumentException">The value is not of the operation's type, or the line would be too long.</exception>
    HistoryEvent Record(
        int process,
        EventType type,
        Operation operation,
        OperationValue value,
        string? error = null,
        string? node = null,
        IReadOnlyDictionary<string, string>? extra = null
    );

    /// <summary>Returns an unused process number, for a new client or after an unknown outcome.</summary>
    int NewProcess();
}

/// <summary>Short forms of <see cref="IHistoryRecorder.Record"/>.</summary>
public static class HistoryRecording
{
    public static HistoryEvent Invoke(this IHistoryRecorder recorder, int process, Operation operation, OperationValue value) =>
        recorder.Record(process, EventType.Invoke, operation, value);

    public static HistoryEvent Ok(
        this IHistoryRecorder recorder,
        int process,
        Operation operation,
        OperationValue value,
        string? node = null
    ) => recorder.Record(process, EventType.Ok, operation, value, node: node);

    public static HistoryEvent Fail(
        this IHistoryRecorder recorder,
        int process,
        Operation operation,
        OperationValue value,
        string error,
        string? node = null
    ) => recorder.Record(process, EventType.Fail, operation, value, error, node);

    /// <summary>The process number must not be used again: go on with <see cref="IHistoryRecorder.NewProcess"/>.</summary>
    public static HistoryEvent Info(
        this IHistoryRecorder recorder,
        int process,
        Operation operation,
        OperationValue value,
        string error,
        string? node = null
    ) => recorder.Record(process, EventType.Info, operation, value, error, node);

    /// <summary>Something that the harness saw or did.</summary>
    public static HistoryEvent Observe(this IHistoryRecorder recorder, Operation operation, OperationValue value, string? node = null) =>
        recorder.Record(HistoryProcess.Harness, EventType.Ok, operation, value, node: node);
}
