using System.Text;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>
/// Whether one JSON Schema accepts everything that another one does (S2-S5). What may come is described by several schemas that all hold, so that references and <c>allOf</c> need no merging. A demand is met
/// when one of them implies it, or when every alternative of what may come meets it. An open content model follows from that: where anything may stand, a new property with a schema is a new demand.
/// </summary>
internal sealed partial class JsonComparison
{
    /// <summary>What they mean depends on other keywords, so they are only compared as they are written.</summary>
    private static readonly string[] Contextual = ["unevaluatedProperties", "unevaluatedItems", "$dynamicRef", "$recursiveRef"];

    private readonly JsonScope reader;
    private readonly Findings findings;

    private JsonComparison(JsonScope reader, Findings findings)
    {
        this.reader = reader;
        this.findings = findings;
    }

    public static IReadOnlyList<string> Compare(JsonScope reader, JsonScope writer) =>
        Findings.Of(findings => new JsonComparison(reader, findings).Accept(reader.Root, [writer.Root], "#"));

    /// <summary>Why <paramref name="expected"/> refuses some of what fits all of <paramref name="written"/>.</summary>
    private IReadOnlyList<string> Accept(JsonPlace expected, IReadOnlyList<JsonPlace> written, string path)
    {
        IReadOnlyList<JsonPlace> all = Unfold(written);
        if (all.Any(static place => place.Schema.ValueKind == JsonValueKind.False) || expected.Schema.ValueKind == JsonValueKind.True)
        {
            return [];
        }

        if (expected.Schema.ValueKind == JsonValueKind.False)
        {
            return [$"{path}: the writer allows a value, but the reader allows none"];
        }

        return findings.Pair($"{Name(expected)} {string.Join(" & ", all.Select(Name))}", () =>
        {
            if (EveryValue(all) is { } values)
            {
                JsonRule rule = JsonRuleCompiler.Compile(expected);
                return [.. values.Where(value => !Fits(rule, value)).Take(1).Select(value =>
                    $"{path}: the writer allows {value.GetRawText()}, but the reader does not")];
            }

            List<string> reasons = Demand(expected, all, path);
            return reasons.Count > 0 && Alternatives(all) is { } alternatives && alternatives.All(alternative => Accept(expected, alternative, path).Count == 0) ? [] : reasons;
        });
    }

    private string Name(JsonPlace place) => (place.Scope == reader ? "r" : "w") + place.Id;

    /// <summary>With what references and <c>allOf</c> stand for, each once. They do not stand for it a second time: alternatives that are taken apart would come back.</summary>
    private static List<JsonPlace> Unfold(IReadOnlyList<JsonPlace> places)
    {
        List<JsonPlace> all = [];
        HashSet<string> seen = [];
        Stack<JsonPlace> left = new(places.Reverse());
        while (left.TryPop(out JsonPlace? place))
        {
            if (place.Schema.ValueKind != JsonValueKind.True && seen.Add(place.Id))
            {
                all.Add(place with { Omitted = place.Omitted + " $ref allOf" });
                foreach (JsonPlace inner in place.List("allOf").Reverse())
                {
                    left.Push(inner);
                }

                if (place.Target is { } target)
                {
                    left.Push(target);
                }
            }
        }

        return all;
    }

    /// <summary>All there can be, when they are listed; else null.</summary>
    private static JsonElement[]? EveryValue(IReadOnlyList<JsonPlace> written)
    {
        foreach (JsonPlace place in written)
        {
            JsonElement[]? values = place["const"] is { } only ? [only] : place["enum"] is { ValueKind: JsonValueKind.Array } many ? [.. many.EnumerateArray()] : null;
            if (values is not null)
            {
                JsonRule[] rules = [.. written.Select(JsonRuleCompiler.Compile)];
                return [.. values.Where(value => Array.TrueForAll(rules, rule => Fits(rule, value)))];
            }
        }

        return null;
    }

    /// <summary>What may come, taken apart by the first choice there is; null without one.</summary>
    private static IReadOnlyList<IReadOnlyList<JsonPlace>>? Alternatives(IReadOnlyList<JsonPlace> written)
    {
        for (int i = 0; i < written.Count; i++)
        {
            JsonPlace place = written[i];
            JsonPlace[] others = [.. written.Take(i), .. written.Skip(i + 1)];
            foreach (string keyword in (string[])["anyOf", "oneOf"])
            {
                if (place.List(keyword) is { Count: > 0 } branches)
                {
                    JsonPlace rest = place with { Omitted = $"{place.Omitted} {keyword}" };
                    return [.. branches.Select(branch => (IReadOnlyList<JsonPlace>)[rest, branch, .. others])];
                }
            }

            if (place["type"] is { ValueKind: JsonValueKind.Array } types && types.GetArrayLength() > 1)
            {
                JsonPlace rest = place with { Omitted = place.Omitted + " type" };
                return [.. types.EnumerateArray().Select(type => (IReadOnlyList<JsonPlace>)[rest, OfType(place, type.GetString()!), .. others])];
            }
        }

        return null;
    }

    private static JsonPlace OfType(JsonPlace place, string type) => place with
    {
        Document = string.Empty,
        Pointer = "type " + type,
        Omitted = string.Empty,
        Schema = JsonText.Parse($$"""{"type":"{{type}}"}"""),
    };

    /// <summary>Every keyword of its own, one after the other.</summary>
    private List<string> Demand(JsonPlace expected, IReadOnlyList<JsonPlace> written, string path)
    {
        List<string> reasons = [];
        if (expected.Target is { } target)
        {
            reasons.AddRange(Accept(target, written, path));
        }

        foreach (JsonPlace part in expected.List("allOf"))
        {
            reasons.AddRange(Accept(part, written, path));
        }

        foreach (string keyword in (string[])["anyOf", "oneOf"])
        {
            IReadOnlyList<string>[] branches = [.. expected.List(keyword).Select(branch => Accept(branch, written, path))];
            if (branches.Length > 0 && branches.All(static branch => branch.Count > 0))
            {
                reasons.AddRange(branches.Length == 1 ? branches[0] : [$"{path}/{keyword}: the writer allows a value that matches no alternative"]);
            }
        }

        if (expected.Child("not") is { } excluded && !written.Any(place => place.Child("not") is { } other && Accept(other, [excluded], path).Count == 0))
        {
            reasons.Add($"{path}/not: the writer allows a value that the reader excludes");
        }

        if (expected["if"] is not null && (expected["then"] ?? expected["else"]) is not null && !written.Any(place => AreSame(expected, place, "if") && AreSame(expected, place, "then") && AreSame(expected, place, "else")))
        {
            reasons.Add($"{path}/if: the condition is new or has changed");
        }

        foreach (string keyword in Contextual.Where(keyword => expected[keyword] is not null && !written.Any(place => AreSame(expected, place, keyword))))
        {
            reasons.Add($"{path}/{keyword}: the keyword is new or has a different value");
        }

        if (expected["const"] is not null || expected["enum"] is not null)
        {
            reasons.Add($"{path}: the writer allows any value, but the reader allows only the listed values");
        }

        JsonTypes may = written.Aggregate(JsonTypes.All, static (types, place) => types & JsonTypeNames.Parse(place["type"]));
        JsonTypes refused = may & ~JsonTypeNames.Parse(expected["type"]);
        if (refused != JsonTypes.None)
        {
            reasons.Add(
                $"{path}: the writer may write {JsonTypeNames.Describe(may)}, but the reader expects "
                + $"{JsonTypeNames.Describe(JsonTypeNames.Parse(expected["type"]))}");
            return reasons;
        }

        DemandScalars(expected, written, may, path, reasons);
        if (may.HasFlag(JsonTypes.Array))
        {
            DemandItems(expected, written, path, reasons);
        }

        if (may.HasFlag(JsonTypes.Object))
        {
            DemandProperties(expected, written, path, reasons);
        }

        return reasons;
    }

    private static bool AreSame(JsonPlace one, JsonPlace other, string keyword) =>
        one[keyword] is { } value ? other[keyword] is { } same && JsonElement.DeepEquals(value, same) : other[keyword] is null;

    private static bool Fits(JsonRule rule, JsonElement value)
    {
        byte[] json = Encoding.UTF8.GetBytes(value.GetRawText());
        Utf8JsonReader at = new(json);
        at.Read();
        return rule.Check(ref at, PayloadCheck.Begin(json.Length));
    }
}
