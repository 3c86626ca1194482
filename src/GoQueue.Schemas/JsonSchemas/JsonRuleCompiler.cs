using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>Compiles schemas into validation rules. A recursive schema becomes a recursive rule.</summary>
internal sealed class JsonRuleCompiler
{
    /// <summary>A subschema is compiled again for each dynamic scope. This limits the copies, whose number can be exponential.</summary>
    private const int MaxCopiedBytes = 256 << 10;

    private readonly Dictionary<JsonSubschema, JsonRule> rules = [];
    private readonly HashSet<SchemaNode> compiled = [];
    private long copiedBytes;

    /// <exception cref="NotSupportedException">The schema has too many dynamic scopes to be compiled.</exception>
    /// <exception cref="JsonException">A keyword has an invalid value.</exception>
    public static JsonRule Compile(JsonSubschema subschema)
    {
        JsonRuleCompiler compiler = new();
        JsonRule root = compiler.Make(subschema);
        HashSet<JsonRule> fine = [];
        foreach (JsonRule rule in compiler.rules.Values)
        {
            RefuseLoops(rule, [], fine);
        }

        return root;
    }

    /// <summary>Compiles a subschema, or returns its cached rule.</summary>
    public JsonRule Make(JsonSubschema subschema)
    {
        if (rules.TryGetValue(subschema, out JsonRule? known))
        {
            return known;
        }

        copiedBytes += compiled.Add(subschema.Node) ? 0 : JsonMarshal.GetRawUtf8Value(subschema.Schema).Length;
        if (copiedBytes > MaxCopiedBytes)
        {
            throw new NotSupportedException("the dynamic references have too many combinations of targets");
        }

        RuntimeHelpers.EnsureSufficientExecutionStack(); // a chain of references can be arbitrarily long
        JsonRule rule = rules[subschema] = CompileScalars(subschema);
        if (!subschema.IsObject)
        {
            return rule;
        }

        rule.Reference = subschema.Target is { } target ? Make(target) : null;
        rule.AllOf = [.. subschema.Parts.Skip(rule.Reference is null ? 0 : 1).Select(Make)];
        rule.AnyOf = CompileAll(subschema, "anyOf");
        rule.OneOf = CompileAll(subschema, "oneOf");
        rule.Not = CompileChild(subschema, "not");
        rule.If = CompileChild(subschema, "if");
        rule.Then = CompileChild(subschema, "then");
        rule.Else = CompileChild(subschema, "else");
        rule.Arrays = CompileArrays(subschema);
        rule.Objects = CompileObjects(subschema);
        rule.Unevaluated =
            subschema["unevaluatedProperties"] is null && subschema["unevaluatedItems"] is null
                ? null
                : new UnevaluatedRules(CompileChild(subschema, "unevaluatedProperties"), CompileChild(subschema, "unevaluatedItems"));
        return rule;
    }

    /// <summary>Compiles only the keywords that have no subschemas.</summary>
    public static JsonRule CompileAssertions(JsonSubschema subschema)
    {
        JsonRule rule = CompileScalars(subschema);
        bool isUnique = subschema["uniqueItems"] is { ValueKind: JsonValueKind.True };
        rule.Arrays = new ArrayRules(
            [],
            null,
            JsonBounds.Count(subschema, "minItems"),
            JsonBounds.Count(subschema, "maxItems"),
            isUnique,
            null,
            0,
            null
        );
        rule.Objects = new ObjectRules
        {
            MinProperties = JsonBounds.Count(subschema, "minProperties"),
            MaxProperties = JsonBounds.Count(subschema, "maxProperties"),
        };
        foreach (string name in JsonBounds.Names(subschema["required"]))
        {
            rule.Objects.Require(name);
        }

        return rule;
    }

    private static JsonRule CompileScalars(JsonSubschema subschema) =>
        new()
        {
            IsForbidden = subschema.IsFalse,
            Types = JsonTypeNames.Parse(subschema["type"]),
            Values = subschema.ListValues(),
            Numbers = JsonBounds.Numbers(subschema),
            Texts = JsonBounds.Texts(subschema),
        };

    private JsonRule? CompileChild(JsonSubschema subschema, string keyword) => subschema.Child(keyword) is { } child ? Make(child) : null;

    private JsonRule[] CompileAll(JsonSubschema subschema, string keyword) => [.. subschema.List(keyword).Select(Make)];

    private ArrayRules? CompileArrays(JsonSubschema subschema)
    {
        ArrayRules rules = new(
            CompileAll(subschema, subschema.TupleKeyword),
            subschema.RemainingItems is { } rest ? Make(rest) : null,
            JsonBounds.Count(subschema, "minItems"),
            JsonBounds.Count(subschema, "maxItems"),
            subschema["uniqueItems"] is { ValueKind: JsonValueKind.True },
            CompileChild(subschema, "contains"),
            JsonBounds.Count(subschema, "minContains") ?? 1,
            JsonBounds.Count(subschema, "maxContains")
        );
        return rules is { First.Count: 0, Rest: null, MinItems: null, MaxItems: null, IsUnique: false, Contains: null } ? null : rules;
    }

    private ObjectRules? CompileObjects(JsonSubschema subschema)
    {
        string[] keywords =
        [
            "properties",
            "patternProperties",
            "additionalProperties",
            "required",
            "propertyNames",
            "minProperties",
            "maxProperties",
            "dependencies",
            "dependentRequired",
            "dependentSchemas",
        ];
        if (!keywords.Any(keyword => subschema[keyword] is not null))
        {
            return null;
        }

        ObjectRules rules = new()
        {
            Patterns =
            [
                .. subschema
                    .Map("patternProperties")
                    .Select(entry => (JsonBounds.CompilePattern(subschema, "patternProperties", entry.Name), Make(entry.Place))),
            ],
            Others = CompileChild(subschema, "additionalProperties"),
            Names = CompileChild(subschema, "propertyNames"),
            MinProperties = JsonBounds.Count(subschema, "minProperties"),
            MaxProperties = JsonBounds.Count(subschema, "maxProperties"),
            WhenPresent = [.. subschema.Dependencies.Select(entry => (entry.Name, CompileDependency(entry.Place)))],
        };
        foreach ((string name, JsonSubschema child) in subschema.Map("properties"))
        {
            rules.Add(name, Make(child));
        }

        foreach (string name in JsonBounds.Names(subschema["required"]))
        {
            rules.Require(name);
        }

        return rules;
    }

    private JsonRule CompileDependency(JsonSubschema dependency)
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

        foreach (JsonRule beside in rule.InPlaceRules)
        {
            RefuseLoops(beside, above, fine);
        }

        above.Remove(rule);
        fine.Add(rule);
    }
}
