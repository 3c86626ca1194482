using GoQueue.History.Events;
using GoQueue.History.Linearizability;

namespace GoQueue.History.Checking.Cluster;

/// <summary>
/// M5: topics and their settings are linearizable. A topic is one object with each of its settings: the setting has a value while the topic is there, none when it is not, and begins
/// anew when the topic is made again.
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
            string?[] keys = [.. operations.Select(static operation => operation.Key).Where(static key => key is not null).Distinct().Order(StringComparer.Ordinal)];
            _ = (keys.Length == 0 ? [null] : keys).All(key => IsSound(topic, key, operations)); // one finding a topic: the next would probably be the same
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

    /// <param name="key">The setting that is judged with the topic; null for the topic alone.</param>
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
                [at.Call, at.Return]);
        }

        return result.Outcome != SearchOutcome.NotLinearizable;
    }

    private static void Add(RegisterHistory registers, string name, string? key, TopicOperation operation)
    {
        bool isOther = operation.Key != key && operation.Key is not null; // of another setting: it shows that the topic is there
        (RegisterAction action, long value, long expected) = operation.Action switch
        {
            TopicAction.Create => (RegisterAction.CompareAndSet, ValueOf(registers, key, operation.Settings), RegisterOperation.Absent),
            TopicAction.Delete => (RegisterAction.Replace, RegisterOperation.Absent, RegisterOperation.Absent),
            TopicAction.FindAbsent => (RegisterAction.Read, RegisterOperation.Absent, 0L),
            TopicAction.Set when !isOther && operation.Expected is { } before => (RegisterAction.CompareAndSet, registers.Number(operation.Value), registers.Number(before)),
            TopicAction.Set when !isOther => (RegisterAction.Replace, registers.Number(operation.Value), RegisterOperation.Absent),
            TopicAction.Read when !isOther => (RegisterAction.Read, registers.Number(operation.Value), 0L),
            TopicAction.FindOther when !isOther => (RegisterAction.FindOther, 0L, registers.Number(operation.Expected)),
            _ => (RegisterAction.FindOther, 0L, RegisterOperation.Absent),
        };
        registers.Add(name, action, value, expected, operation.Call, operation.Return);
    }

    private static long ValueOf(RegisterHistory registers, string? key, IReadOnlyDictionary<string, string>? settings) =>
        key is not null && settings?.TryGetValue(key, out string? value) == true ? registers.Number(value) : RegisterOperation.Present;

    private static string Words(RegisterHistory registers, RegisterOperation operation) => operation.Action switch
    {
        RegisterAction.Read => $"found {registers.Text(operation.Value)}",
        RegisterAction.CompareAndSet => $"changed from {registers.Text(operation.Expected)} to {registers.Text(operation.Value)}",
        RegisterAction.Write or RegisterAction.Replace => $"set to {registers.Text(operation.Value)}",
        _ => $"found not {registers.Text(operation.Expected)}",
    };
}
