using GoQueue.History.Events;
using GoQueue.History.Linearizability;

namespace GoQueue.History.Checking.Cluster;

/// <summary>
/// M5: topics and their settings are linearizable. Each setting forms one register with its topic: it has a value only while the topic
/// exists, and is reset when the topic is re-created.
/// </summary>
internal sealed class RegisterCheck(CheckContext context) : Check(context)
{
    private readonly SortedDictionary<string, List<TopicOperation>> topics = new(StringComparer.Ordinal);
    private readonly Dictionary<int, HistoryEvent> open = [];

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation.Value is TopicValue or ConfigValue)
        {
            open[invocation.Process] = invocation;
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (open.Remove(outcome.Process))
        {
            Add(invocation, outcome);
        }
    }

    public override void Finish()
    {
        foreach (HistoryEvent invocation in open.Values.OrderBy(static invocation => invocation.Index))
        {
            Add(invocation, null);
        }

        foreach ((string topic, List<TopicOperation> operations) in topics)
        {
            string?[] keys =
            [
                .. operations
                    .Select(static operation => operation.Key)
                    .Where(static key => key is not null)
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ];
            // one finding per topic; more would probably be duplicates
            _ = (keys.Length == 0 ? [null] : keys).All(key => IsSound(topic, key, operations));
        }
    }

    private void Add(HistoryEvent invocation, HistoryEvent? outcome)
    {
        if (TopicOperation.Of(invocation, outcome) is { } operation)
        {
            if (!topics.TryGetValue(operation.Topic, out List<TopicOperation>? operations))
            {
                topics.Add(operation.Topic, operations = []);
            }

            operations.Add(operation);
        }
    }

    /// <param name="key">The setting to check together with the topic; null checks only existence.</param>
    private bool IsSound(string topic, string? key, List<TopicOperation> operations)
    {
        RegisterHistory registers = new();
        string name = key is null ? $"topic {topic}" : $"topic {topic} with {key}";
        operations.ForEach(operation => Add(registers, name, key, operation));
        SearchResult result = registers.Search(name, RegisterOperation.Unknown, Context.Options.MaxSearchSteps);
        if (result.Outcome == SearchOutcome.GaveUp)
        {
            Context.Doubts.Add($"the linearizability search for {name} reached its limit");
        }
        else if (result.Outcome == SearchOutcome.NotLinearizable)
        {
            RegisterOperation at = registers.Of(name)[result.At];
            Report(
                "M5",
                $"{name} is not linearizable: {Words(registers, at)} where it could only be {string.Join(" or ", result.Before.Select(registers.Text))}",
                [at.Call, at.Return]
            );
        }

        return result.Outcome != SearchOutcome.NotLinearizable;
    }

    private static void Add(RegisterHistory registers, string name, string? key, TopicOperation operation)
    {
        // an operation on another setting shows only that the topic exists
        bool isOther = operation.Key != key && operation.Key is not null;
        (RegisterAction action, long value, long expected) = operation.Action switch
        {
            TopicAction.Create => (RegisterAction.CompareAndSet, ValueOf(registers, key, operation.Settings), RegisterOperation.Absent),
            TopicAction.Delete => (RegisterAction.Replace, RegisterOperation.Absent, RegisterOperation.Absent),
            TopicAction.FindAbsent => (RegisterAction.Read, RegisterOperation.Absent, 0L),
            TopicAction.Set when !isOther && operation.Expected is { } before => (
                RegisterAction.CompareAndSet,
                registers.Number(operation.Value),
                registers.Number(before)
            ),
            TopicAction.Set when !isOther => (RegisterAction.Replace, registers.Number(operation.Value), RegisterOperation.Absent),
            TopicAction.Read when !isOther => (RegisterAction.Read, registers.Number(operation.Value), 0L),
            TopicAction.FindOther when !isOther => (RegisterAction.FindOther, 0L, registers.Number(operation.Expected)),
            _ => (RegisterAction.FindOther, 0L, RegisterOperation.Absent),
        };
        registers.Add(name, action, value, expected, operation.Call, operation.Return);
    }

    private static long ValueOf(RegisterHistory registers, string? key, IReadOnlyDictionary<string, string>? settings) =>
        key is not null && settings?.TryGetValue(key, out string? value) == true ? registers.Number(value) : RegisterOperation.Present;

    private static string Words(RegisterHistory registers, RegisterOperation operation) =>
        operation.Action switch
        {
            RegisterAction.Read => $"found {registers.Text(operation.Value)}",
            RegisterAction.CompareAndSet => $"changed from {registers.Text(operation.Expected)} to {registers.Text(operation.Value)}",
            RegisterAction.Write or RegisterAction.Replace => $"set to {registers.Text(operation.Value)}",
            _ => $"found not {registers.Text(operation.Expected)}",
        };
}
