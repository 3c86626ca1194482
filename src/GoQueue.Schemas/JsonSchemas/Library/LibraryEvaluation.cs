using System.Runtime.InteropServices;
using System.Text.Json;
using Json.Pointer;
using Json.Schema;

namespace GoQueue.Schemas.JsonSchemas.Library;

/// <summary>One run of JsonSchema.Net over one payload. Every subschema is entered through this class, which enforces the limits.</summary>
internal sealed class LibraryEvaluation(LibraryValidator validator, PayloadCheck check)
{
    public const string LinkKeyword = "link";

    /// <summary>
    /// Replaces the assertions and the keywords that select properties by name, so that patterns are matched in bounded time.
    /// </summary>
    public const string BoundedKeyword = "bounded";

    /// <summary>The library keeps a result object for each evaluation, so this limit bounds memory.</summary>
    private const int MaxEvaluations = 50_000;

    private const int MaxDepth = 500;

    private static readonly EvaluationOptions Options = new() { OutputFormat = OutputFormat.Hierarchical };

    /// <summary>The library passes no caller state to a keyword handler.</summary>
    [ThreadStatic]
    private static LibraryEvaluation? current;

    private readonly List<LibrarySchema> path = [];
    private SchemaNode? root;
    private int evaluations;

    public static Dialect Dialect { get; } = Dialect.Draft202012.With([new LinkHandler(), new BoundedHandler()]);

    private static JsonSchema Entry { get; } =
        JsonSchema.FromText($$"""{"{{LinkKeyword}}":0}""", new BuildOptions { Dialect = Dialect, SchemaRegistry = new SchemaRegistry() });

    public bool Run(SchemaNode schema, JsonElement payload)
    {
        root = schema;
        SetCurrent(this);
        try
        {
            EvaluationResults results = Entry.Evaluate(payload, Options);
            return results.IsValid || Report(results);
        }
        catch (OperationCanceledException)
        {
            return check.Abort($"validation exceeds {MaxEvaluations} subschemas or {MaxDepth} levels; use fewer dynamic references");
        }
        finally
        {
            SetCurrent(null);
        }
    }

    private static void SetCurrent(LibraryEvaluation? evaluation) => current = evaluation;

    /// <summary>Descends to the innermost failure, but not into alternatives and conditions, whose failure alone is no error.</summary>
    private bool Report(EvaluationResults failure)
    {
        while (
            failure.Details?.Find(static inner =>
                !inner.IsValid
                && inner.EvaluationPath.ToString().Split('/') is not [_, "anyOf" or "oneOf" or "not" or "if" or "contains", ..]
            )
                is { } cause
        )
        {
            failure = cause;
        }

        foreach (string segment in failure.InstanceLocation.ToString().Split('/').Skip(1).Reverse())
        {
            check.At(segment.Replace("~1", "/").Replace("~0", "~"));
        }

        return check.Fail(failure.Errors?.Values.FirstOrDefault() ?? "the value does not match the combination of subschemas");
    }

    private void Spend(long steps)
    {
        if (!check.Spend(steps) || !check.Step() || evaluations > MaxEvaluations || path.Count > MaxDepth)
        {
            throw new OperationCanceledException();
        }
    }

    private SchemaNode TargetOf(int link)
    {
        if (path.Count == 0)
        {
            return root!;
        }

        (JsonSubschema target, string? anchor) = path[^1].Links[link];
        return anchor is null
            ? target.Node
            : path.Select(outer => outer.Place.Node.Resource.DynamicAnchors.GetValueOrDefault(anchor))
                .OfType<SchemaNode>()
                .FirstOrDefault(target.Node);
    }

    private EvaluationResults Evaluate(SchemaNode node, EvaluationContext context)
    {
        LibrarySchema schema = validator.SchemaOf(node);
        evaluations++;
        Spend(schema.Cost * (1L + (JsonMarshal.GetRawUtf8Value(context.Instance).Length / PayloadCheck.BytesPerStep)));
        path.Add(schema);
        EvaluationResults results = schema.Applicators.Root.Evaluate(context with { EvaluationPath = JsonPointer.Empty });
        path.RemoveAt(path.Count - 1);
        return results;
    }

    private KeywordEvaluation EvaluateBounded(EvaluationContext context)
    {
        Utf8JsonReader value = new(JsonMarshal.GetRawUtf8Value(context.Instance), JsonSchemaDocument.Reading);
        value.Read();
        if (!path[^1].Assertions.Check(ref value, check))
        {
            return new KeywordEvaluation
            {
                Keyword = BoundedKeyword,
                IsValid = false,
                Error = check.TakeReason(),
            };
        }

        if (context.Instance.ValueKind != JsonValueKind.Object)
        {
            return KeywordEvaluation.Ignore;
        }

        List<string> evaluated = [];
        foreach (JsonProperty property in context.Instance.EnumerateObject())
        {
            foreach (JsonSubschema schema in path[^1].Place.SchemasOfProperty(property.Name, check))
            {
                JsonPointer location = context.InstanceLocation.Combine(CompatibilityFindings.Shorten(property.Name));
                EvaluationResults results = Evaluate(schema.Node, context with { Instance = property.Value, InstanceLocation = location });
                if (!results.IsValid)
                {
                    return new KeywordEvaluation
                    {
                        Keyword = BoundedKeyword,
                        IsValid = false,
                        Details = [results],
                    };
                }

                evaluated.Add(property.Name);
            }

            Spend(1);
        }

        // The library's unevaluatedProperties looks for the evaluated names under this keyword.
        return new KeywordEvaluation
        {
            Keyword = "properties",
            IsValid = true,
            Annotation = JsonSerializer.SerializeToElement(evaluated),
        };
    }

    private sealed class LinkHandler : IKeywordHandler
    {
        public string Name => LinkKeyword;

        public object? ValidateKeywordValue(JsonElement value) => value.GetInt32();

        public void BuildSubschemas(KeywordData keyword, BuildContext context) => keyword.Subschemas = [];

        public KeywordEvaluation Evaluate(KeywordData keyword, EvaluationContext context)
        {
            EvaluationResults results = current!.Evaluate(current.TargetOf((int)keyword.Value!), context);
            return new KeywordEvaluation
            {
                Keyword = Name,
                IsValid = results.IsValid,
                Details = [results],
            };
        }
    }

    private sealed class BoundedHandler : IKeywordHandler
    {
        public string Name => BoundedKeyword;

        public object? ValidateKeywordValue(JsonElement value) => null;

        public void BuildSubschemas(KeywordData keyword, BuildContext context) => keyword.Subschemas = [];

        public KeywordEvaluation Evaluate(KeywordData keyword, EvaluationContext context) => current!.EvaluateBounded(context);
    }
}
