using GoQueue.History.Events;
using GoQueue.History.Linearizability;

namespace GoQueue.History.Checking.Cluster;

/// <summary>What an operation does to a topic, or shows of it.</summary>
internal enum TopicAction : byte
{
    Create,
    Delete,

    /// <summary>Observes that the topic exists.</summary>
    FindThere,

    /// <summary>Observes that the topic does not exist.</summary>
    FindAbsent,

    /// <summary>
    /// Sets a setting to <see cref="TopicOperation.Value"/>, when it was <see cref="TopicOperation.Expected"/> if that is given.
    /// </summary>
    Set,

    /// <summary>Finds <see cref="TopicOperation.Value"/> in a setting.</summary>
    Read,

    /// <summary>Finds anything but <see cref="TopicOperation.Expected"/> in a setting.</summary>
    FindOther,
}

/// <summary>
/// An operation on a topic or its settings, which form one object. Errors that reveal the state count as reads;
/// docs/internals/testing/history.md lists them.
/// </summary>
/// <param name="Key">Setting; null where it is about the topic itself.</param>
/// <param name="Call">Index of the invocation.</param>
/// <param name="Return">The index of the outcome, or <see cref="RegisterOperation.Never"/>.</param>
internal sealed record TopicOperation(
    int Process,
    string Topic,
    TopicAction Action,
    string? Key,
    string? Value,
    string? Expected,
    IReadOnlyDictionary<string, string>? Settings,
    long Call,
    long Return
)
{
    public bool IsCertain => Return != RegisterOperation.Never;

    /// <param name="outcome">Null: it is still open at the end.</param>
    /// <returns>Null if the operation neither changes nor reveals the state.</returns>
    public static TopicOperation? Of(HistoryEvent invocation, HistoryEvent? outcome)
    {
        EventType type = outcome?.Type ?? EventType.Info;
        OperationValue value = outcome?.Value ?? invocation.Value;
        TopicAction? action = (invocation.Operation, type, outcome?.Error) switch
        {
            (Operation.Create, EventType.Fail, "TOPIC_ALREADY_EXISTS") => TopicAction.FindThere,
            (Operation.Delete or Operation.CasConfig, EventType.Fail, "UNKNOWN_TOPIC") => TopicAction.FindAbsent,
            (Operation.CasConfig, EventType.Fail, "PRECONDITION_FAILED") when value is ConfigValue { Expected: not null } =>
                TopicAction.FindOther,
            (_, EventType.Fail, _) => null,
            (Operation.Create, _, _) => TopicAction.Create,
            (Operation.Delete, _, _) => TopicAction.Delete,
            (Operation.CasConfig, _, _) => TopicAction.Set,
            (Operation.Exists, EventType.Ok, _) when value is TopicValue { IsThere: { } isThere } => isThere
                ? TopicAction.FindThere
                : TopicAction.FindAbsent,
            (Operation.ReadConfig, EventType.Ok, _) => TopicAction.Read,
            _ => null,
        };
        if (action is not { } known)
        {
            return null;
        }

        long end = type == EventType.Info ? RegisterOperation.Never : outcome!.Index;
        return value switch
        {
            TopicValue topic => new(invocation.Process, topic.Topic, known, null, null, null, topic.Settings, invocation.Index, end),
            ConfigValue config => new(
                invocation.Process,
                config.Topic,
                known,
                config.Key,
                config.Value,
                config.Expected,
                null,
                invocation.Index,
                end
            ),
            _ => null,
        };
    }
}
