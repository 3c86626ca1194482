using System.Runtime.CompilerServices;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>
/// Turns the keywords of schemas into rules. A schema that refers to itself becomes a rule that does.
/// </summary>
internal sealed class JsonRuleCompiler
{
    private readonly Dictionary<string, JsonRule> rules = [];

    private JsonRuleCompiler()
    {
    }

    /// <exception cref="JsonException">A keyword has a value that it cannot have.</exception>
    public static JsonRule Compile(JsonPlace place)
    {
        JsonRuleCompiler compiler = new();
        JsonRule root = compiler.Make(place);
        HashSet<JsonRule> fine = [];
        foreach (JsonRule rule in compiler.rules.Values)
        {
            RefuseLoops(rule, [], fine);
        }

        return root;
    }

    private JsonRule Make(JsonPlace place)
    {
        if (rules.TryGetValue(place.Id, out JsonRule? known))
        {
            return known;
        }

        RuntimeHelpers.EnsureSufficientExecutionStack(); // a chain of references is as long as its writer likes
        JsonRule rule = rules[place.Id] = new JsonRule { IsForbidden = place.Schema.ValueKind == JsonValueKind.False };
        if (!place.IsObject)
        {
            return rule;
        }

        rule.Reference = place.Target is { } target ? Make(target) : null;
        rule.Types = JsonTypeNames.Parse(place["type"]);
        rule.Values = place["const"] is { } only ? [only] : place["enum"] is { ValueKind: JsonValueKind.Array } many ? [.. many.EnumerateArray()] : null;
        rule.AllOf = [.. CompileAll(place, "allOf"), .. place.DynamicTargets.Select(Make)];
        rule.AnyOf = CompileAll(place, "anyOf");
        rule.OneOf = CompileAll(place, "oneOf");
        rule.Not = CompileChild(place, "not");
        rule.If = CompileChild(place, "if");
        rule.Then = CompileChild(place, "then");
        rule.Else = CompileChild(place, "else");
        rule.Numbers = JsonBounds.Numbers(place);
        rule.Texts = JsonBounds.Texts(place);
        rule.Arrays = CompileArrays(place);
        rule.Objects = CompileObjects(place);
        rule.Unevaluated = place["unevaluatedProperties"] is null && place["unevaluatedItems"] is null ? null : new UnevaluatedRules(CompileChild(place, "unevaluatedProperties"), CompileChild(place, "unevaluatedItems"));
        return rule;
    }

    private JsonRule? CompileChild(JsonPlace place, string keyword) => place.Child(keyword) is { } child ? Make(child) : null;

    private JsonRule[] CompileAll(JsonPlace place, string keyword) => [.. place.List(keyword).Select(Make)];

    private ArrayRules? CompileArrays(JsonPlace place)
    {
        bool isTuple = place["items"] is { ValueKind: JsonValueKind.Array };
        ArrayRules rules = new(
            CompileAll(place, isTuple ? "items" : "prefixItems"),
            CompileChild(place, isTuple ? "additionalItems" : "items"),
            JsonBounds.Count(place, "minItems"),
            JsonBounds.Count(place, "maxItems"),
            place["uniqueItems"] is { ValueKind: JsonValueKind.True },
            CompileChild(place, "contains"),
            JsonBounds.Count(place, "minContains") ?? 1,
            JsonBounds.Count(place, "maxContains"));
        return rules is { First.Count: 0, Rest: null, MinItems: null, MaxItems: null, IsUnique: false, Contains: null } ? null : rules;
    }

    private ObjectRules? CompileObjects(JsonPlace place)
    {
        string[] keywords = ["properties", "patternProperties", "additionalProperties", "required", "propertyNames", "minProperties", "maxProperties", "dependencies", "dependentRequired", "dependentSchemas"];
        if (!keywords.Any(keyword => place[keyword] is not null))
        {
            return null;
        }

        ObjectRules rules = new()
        {
            Patterns = [.. place.Map("patternProperties").Select(entry => (new BoundedPattern(entry.Name), Make(entry.Place)))],
            Others = CompileChild(place, "additionalProperties"),
            Names = CompileChild(place, "propertyNames"),
            MinProperties = JsonBounds.Count(place, "minProperties"),
            MaxProperties = JsonBounds.Count(place, "maxProperties"),
            WhenPresent = [.. ((string[])["dependencies", "dependentRequired", "dependentSchemas"]).SelectMany(place.Map).Select(entry => (entry.Name, CompileDependency(entry.Place)))],
        };
        foreach ((string name, JsonPlace child) in place.Map("properties"))
        {
            rules.Add(name, Make(child));
        }

        foreach (string name in JsonBounds.Names(place["required"]))
        {
            rules.Require(name);
        }

        return rules;
    }

    private JsonRule CompileDependency(JsonPlace dependency)
    {
        if (dependency.Schema.ValueKind != JsonValueKind.Array)
        {
            return Make(dependency);
        }

        ObjectRules needed = new();
        foreach (string name in JsonBounds.Names(dependency.Schema))
        {
            needed.Require(name);
        }

        return new JsonRule { Objects = needed };
    }

    /// <summary>A schema that leads back to itself without looking at a smaller part of the value would never end.</summary>
    private static void RefuseLoops(JsonRule rule, HashSet<JsonRule> above, HashSet<JsonRule> fine)
    {
        if (fine.Contains(rule))
        {
            return;
        }

        RuntimeHelpers.EnsureSufficientExecutionStack();
        if (!above.Add(rule))
        {
            throw new JsonException("a schema refers to itself for the same value, so validation would never end");
        }

        foreach (JsonRule beside in rule.Beside)
        {
            RefuseLoops(beside, above, fine);
        }

        above.Remove(rule);
        fine.Add(rule);
    }
}
