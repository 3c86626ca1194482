using GoQueue.History.Checking.Cluster;
using GoQueue.History.Linearizability;

namespace GoQueue.History.Export;

/// <summary>
/// Converts a topic's operations to plain register operations for third-party checkers: one register for existence and one per setting,
/// across re-creations. A setting's initial value comes from the create request, or is the value that was read but never written. If that
/// is ambiguous, the setting is omitted.
/// </summary>
internal static class TopicRegisters
{
    private const string Absent = "absent";
    private const string There = "there";

    /// <summary>In the order of the operations, each with what it does to the registers.</summary>
    public static IEnumerable<(int Process, RegisterHistory Registers)> Of(IReadOnlyList<TopicOperation> operations)
    {
        Dictionary<string, string> first = FirstValues(operations);
        bool hasLives = operations.Any(static operation => operation.Action == TopicAction.Create);
        foreach (TopicOperation operation in operations)
        {
            RegisterHistory registers = new();
            AddTopic(registers, operation);
            foreach ((string key, string value) in first.Where(setting => operation.Key is null || operation.Key == setting.Key))
            {
                AddSetting(registers, operation, key, value, hasLives);
            }

            yield return (operation.Process, registers);
        }
    }

    /// <summary>Infers the initial values that create requests do not specify.</summary>
    private static Dictionary<string, string> FirstValues(IReadOnlyList<TopicOperation> operations)
    {
        Dictionary<string, string> first = new(StringComparer.Ordinal);
        foreach (
            IGrouping<string, TopicOperation> setting in operations
                .Where(static operation => operation.Key is not null)
                .GroupBy(static operation => operation.Key!, StringComparer.Ordinal)
        )
        {
            HashSet<string?> set =
            [
                .. setting.Where(static operation => operation.Action == TopicAction.Set).Select(static operation => operation.Value),
            ];
            bool areToldAll = operations
                .Where(static operation => operation.Action == TopicAction.Create)
                .All(operation => operation.Settings?.ContainsKey(setting.Key) == true);
            string[] neverSet = [.. setting.Select(Found).OfType<string>().Where(value => !set.Contains(value)).Distinct()];
            if (areToldAll || neverSet.Length <= 1)
            {
                first.Add(setting.Key, neverSet.FirstOrDefault("unknown"));
            }
        }

        return first;
    }

    private static string? Found(TopicOperation operation) =>
        operation.Action switch
        {
            TopicAction.Read => operation.Value,
            TopicAction.Set when operation.IsCertain => operation.Expected,
            _ => null,
        };

    private static void AddTopic(RegisterHistory registers, TopicOperation operation)
    {
        (RegisterAction, string, string)? does = operation.Action switch
        {
            TopicAction.Create => (RegisterAction.CompareAndSet, There, Absent),
            TopicAction.Delete => (RegisterAction.CompareAndSet, Absent, There),
            TopicAction.FindThere => (RegisterAction.Read, There, There),
            TopicAction.FindAbsent => (RegisterAction.Read, Absent, Absent),
            _ => null,
        };
        Add(registers, "topic " + operation.Topic, operation, does);
    }

    private static void AddSetting(RegisterHistory registers, TopicOperation operation, string key, string first, bool hasLives)
    {
        (RegisterAction, string?, string?)? does = operation.Action switch
        {
            TopicAction.Create => (RegisterAction.Write, operation.Settings?.GetValueOrDefault(key) ?? first, null),
            TopicAction.Delete => (RegisterAction.Write, Absent, null),
            TopicAction.FindAbsent when hasLives => (RegisterAction.Read, Absent, null),
            TopicAction.Set => (
                operation.Expected is null ? RegisterAction.Write : RegisterAction.CompareAndSet,
                operation.Value,
                operation.Expected
            ),
            TopicAction.Read => (RegisterAction.Read, operation.Value, null),
            // A re-created topic has the same initial value, so this failure may have been a version mismatch only.
            TopicAction.FindOther when !hasLives || operation.Expected != first => (RegisterAction.FindOther, null, operation.Expected),
            _ => null,
        };
        Add(registers, $"config {operation.Topic}.{key}", operation, does);
    }

    private static void Add(
        RegisterHistory registers,
        string name,
        TopicOperation operation,
        (RegisterAction Action, string? Value, string? Expected)? does
    )
    {
        if (does is { } known)
        {
            registers.Add(
                name,
                known.Action,
                registers.Number(known.Value),
                registers.Number(known.Expected),
                operation.Call,
                operation.Return
            );
        }
    }
}
