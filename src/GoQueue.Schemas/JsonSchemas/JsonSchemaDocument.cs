using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using GoQueue.Core;
using Json.Schema;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>JSON Schema of draft 7 and 2020-12; those between them and draft 4 and 6 are taken too.</summary>
internal sealed class JsonSchemaDocument : SchemaDocument
{
    private static readonly JsonReaderOptions Reading = new() { MaxDepth = 256 };
    private static readonly EvaluationOptions Listing = new() { OutputFormat = OutputFormat.List };

    private JsonSchemaDocument(SchemaSource source, string text, string canonical, JsonScope scope)
        : base(source, text, canonical)
    {
        Scope = scope;
        Rule = JsonRuleCompiler.Compile(scope.Root);
    }

    public JsonScope Scope { get; }

    public JsonRule Rule { get; }

    public static Result<SchemaDocument> Parse(SchemaSource source, bool isNormalized)
    {
        JsonElement json = JsonText.Parse(source.Text);
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False))
        {
            return SchemaParser.Invalid(SchemaType.Json, $"it is {json.ValueKind}, an object is expected");
        }

        if (Mistakes(json) is { Length: > 0 } mistakes)
        {
            return SchemaParser.Invalid(SchemaType.Json, mistakes);
        }

        JsonScope scope = JsonScope.Open(json, source.Closure().Select(static reference => (reference.Reference.Name, JsonText.Parse(reference.Source.Text))));
        string text = JsonText.Write(json);
        return new JsonSchemaDocument(source, text, isNormalized ? JsonText.WriteSorted(json) : text, scope);
    }

    public override string ToJson(ReadOnlyMemory<byte> payload, bool isFramed) => Encoding.UTF8.GetString(payload.Span);

    private protected override bool Fits(ReadOnlySpan<byte> payload, bool isFramed, PayloadCheck check)
    {
        try
        {
            Utf8JsonReader reader = new(payload, Reading);
            return (Utf8.IsValid(payload) || check.Fail("it is not valid UTF-8")) && reader.Read() && Rule.Check(ref reader, check) && (!reader.Read() || check.Fail("unexpected data follows the JSON value"));
        }
        catch (JsonException malformed)
        {
            return check.Fail($"it is not JSON: {malformed.Message}");
        }
        catch (InvalidOperationException)
        {
            return check.Fail("a string has half of a surrogate pair");
        }
        catch (RegexMatchTimeoutException late)
        {
            return check.GiveUp($"the pattern {late.Pattern} takes too long; simplify it");
        }
    }

    private protected override IReadOnlyList<string> Compare(SchemaDocument writer) => JsonComparison.Compare(Scope, ((JsonSchemaDocument)writer).Scope);

    /// <summary>What the schema of schemas says about it.</summary>
    private static string Mistakes(JsonElement json)
    {
        string dialect = json.ValueKind == JsonValueKind.Object && json.TryGetProperty("$schema", out JsonElement named) && named.ValueKind == JsonValueKind.String ? named.GetString()! : "draft-07";
        JsonSchema? judge = dialect.Contains("2020-12") ? MetaSchemas.Draft202012
            : dialect.Contains("2019-09") ? MetaSchemas.Draft201909
            : dialect.Contains("draft-07") ? MetaSchemas.Draft7
            : dialect.Contains("draft-06") ? MetaSchemas.Draft6
            : null; // of draft 4 the library has none; the compiler looks at each keyword all the same
        EvaluationResults? judged = judge?.Evaluate(json, Listing);
        return judged is null or { IsValid: true } ? string.Empty
            : string.Join("; ", (judged.Details ?? []).Where(static detail => detail.Errors is { Count: > 0 })
                .SelectMany(static detail => detail.Errors!.Values.Select(error => $"{(detail.InstanceLocation.ToString() is { Length: > 0 } at ? at : "/")}: {error}")).Distinct().Take(Findings.MaxCount)) is { Length: > 0 } text ? text
            : "it does not conform to its JSON Schema dialect";
    }
}
