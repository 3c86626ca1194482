using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Compiles schemas into validation rules. A recursive schema becomes a recursive rule.</summary>
internal sealed class JsonRuleCompiler
{
    /// <summary>A subschema is compiled again for each dynamic scope. This limits the copies, whose number can be exponential.</summary>
    private const int MaxCopiedBytes = 256 << 10;

    private readonly Dictionary<JsonPlace, JsonRule> rules = [];
    private readonly HashSet<SchemaNode> compiled = [];
    private long copiedBytes;

    /// <exception cref="NotSupportedException">The schema has too many dynamic scopes to be compiled.</exception>
    /// <exception cref="JsonException">A keyword has an invalid value.</exception>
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

    /// <summary>Compiles a subschema, or returns its cached rule.</summary>
    public JsonRule Make(JsonPlace place)
    {
        if (rules.TryGetValue(place, out JsonRule? known))
        {
            return known;
        }

        copiedBytes += compiled.Add(place.Node) ? 0 : JsonMarshal.GetRawUtf8Value(place.Schema).Length;
        if (copiedBytes > MaxCopiedBytes)
        {
            throw new NotSupportedException("the dynamic references have too many combinations of targets");
        }

        RuntimeHelpers.EnsureSufficientExecutionStack(); // a chain of references can be arbitrarily long
        JsonRule rule = rules[place] = CompileScalars(place);
        if (!place.IsObject)
        {
            return rule;
        }

        rule.Reference = place.Target is { } target ? Make(target) : null;
        rule.AllOf = [.. place.Parts.Skip(rule.Reference is null ? 0 : 1).Select(Make)];
        rule.AnyOf = CompileAll(place, "anyOf");
        rule.OneOf = CompileAll(place, "oneOf");
        rule.Not = CompileChild(place, "not");
        rule.If = CompileChild(place, "if");
        rule.Then = CompileChild(place, "then");
        rule.Else = CompileChild(place, "else");
        rule.Arrays = CompileArrays(place);
        rule.Objects = CompileObjects(place);
        rule.Unevaluated = place["unevaluatedProperties"] is null && place["unevaluatedItems"] is null ? null : new UnevaluatedRules(CompileChild(place, "unevaluatedProperties"), CompileChild(place, "unevaluatedItems"));
        return rule;
    }

    /// <summary>Compiles only the keywords that have no subschemas.</summary>
    public static JsonRule CompileAssertions(JsonPlace place)
    {
        JsonRule rule = CompileScalars(place);
        bool isUnique = place["uniqueItems"] is { ValueKind: JsonValueKind.True };
        rule.Arrays = new ArrayRules([], null, JsonBounds.Count(place, "minItems"), JsonBounds.Count(place, "maxItems"), isUnique, null, 0, null);
        rule.Objects = new ObjectRules { MinProperties = JsonBounds.Count(place, "minProperties"), MaxProperties = JsonBounds.Count(place, "maxProperties") };
        foreach (string name in JsonBounds.Names(place["required"]))
        {
            rule.Objects.Require(name);
        }

        return rule;
    }

    private static JsonRule CompileScalars(JsonPlace place) => new()
    {
        IsForbidden = place.IsFalse,
        Types = JsonTypeNames.Parse(place["type"]),
        Values = place.ListValues(),
        Numbers = JsonBounds.Numbers(place),
        Texts = JsonBounds.Texts(place),
    };

    private JsonRule? CompileChild(JsonPlace place, string keyword) => place.Child(keyword) is { } child ? Make(child) : null;

    private JsonRule[] CompileAll(JsonPlace place, string keyword) => [.. place.List(keyword).Select(Make)];

    private ArrayRules? CompileArrays(JsonPlace place)
    {
        ArrayRules rules = new(
            CompileAll(place, place.TupleKeyword),
            place.RemainingItems is { } rest ? Make(rest) : null,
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
            Patterns = [.. place.Map("patternProperties").Select(entry => (JsonBounds.CompilePattern(place, "patternProperties", entry.Name), Make(entry.Place)))],
            Others = CompileChild(place, "additionalProperties"),
            Names = CompileChild(place, "propertyNames"),
            MinProperties = JsonBounds.Count(place, "minProperties"),
            MaxProperties = JsonBounds.Count(place, "maxProperties"),
            WhenPresent = [.. place.Dependencies.Select(entry => (entry.Name, CompileDependency(entry.Place)))],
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

    /// <summary>Rejects cycles that do not descend into the value, because validation would never end.</summary>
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
