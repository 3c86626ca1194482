using System.Text.Json;
using GoQueue.History.Linearizability;

namespace GoQueue.History.Tests.Export;

/// <summary>
/// Judges exported calls and returns as somebody does who knows only what the export's documentation says: <c>write</c>, <c>cas</c> and
/// <c>read</c> of independent registers.
/// </summary>
internal static class PlainRegisters
{
    /// <summary>Keys whose operations fit no order.</summary>
    public static IReadOnlyList<string> WithoutOrder(string lines)
    {
        Dictionary<string, long> numbers = [];
        long Number(JsonElement of, string member)
        {
            string text = of.TryGetProperty(member, out JsonElement value) ? value.GetString()! : string.Empty;
            numbers.TryAdd(text, numbers.Count);
            return numbers[text];
        }

        SortedDictionary<string, List<RegisterOperation>> registers = new(StringComparer.Ordinal);
        foreach (string line in lines.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            JsonElement operation = JsonDocument.Parse(line).RootElement;
            JsonElement input = operation.GetProperty("input");
            JsonElement output = operation.GetProperty("output");
            string key = operation.GetProperty("key").GetString()!;
            RegisterAction action = input.GetProperty("op").GetString() switch
            {
                "write" => RegisterAction.Write,
                "read" => RegisterAction.Read,
                _ when output.TryGetProperty("ok", out JsonElement isOk) && !isOk.GetBoolean() => RegisterAction.FindOther,
                _ => RegisterAction.CompareAndSet,
            };
            registers.TryAdd(key, []);
            registers[key]
                .Add(
                    new RegisterOperation(
                        action,
                        Number(action == RegisterAction.Read ? output : input, "value"),
                        Number(input, "expected"),
                        operation.GetProperty("call").GetInt64(),
                        operation.GetProperty("return") is { ValueKind: JsonValueKind.Number } end
                            ? end.GetInt64()
                            : RegisterOperation.Never
                    )
                );
        }

        return
        [
            .. registers
                .Where(static register => RegisterSearch.Run(register.Value).Outcome != SearchOutcome.Linearizable)
                .Select(static register => register.Key),
        ];
    }
}
