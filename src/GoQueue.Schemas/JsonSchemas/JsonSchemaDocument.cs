using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using GoQueue.Core;
using GoQueue.Schemas.JsonSchemas.Compatibility;
using GoQueue.Schemas.JsonSchemas.Library;

namespace GoQueue.Schemas.JsonSchemas;

/// <summary>A JSON Schema of draft 7 or 2020-12. Drafts 4, 6 and 2019-09 are also accepted.</summary>
internal sealed class JsonSchemaDocument : SchemaDocument
{
    private readonly JsonRule? compiled;
    private readonly LibraryValidator? library;
    private readonly string? title;

    private JsonSchemaDocument(SchemaSource source, string text, string canonical, JsonScope scope)
        : base(source, text, canonical)
    {
        Scope = scope;
        title = scope.Root.Node["title"]?.Value is { ValueKind: JsonValueKind.String } name ? name.GetString() : null;
        try
        {
            compiled = JsonRuleCompiler.Compile(scope.Root);
        }
        catch (NotSupportedException)
        {
            library = new LibraryValidator(scope);
        }
    }

    public static JsonReaderOptions Reading { get; } = new() { MaxDepth = 256 };

    public JsonScope Scope { get; }

    public bool IsCompiled => compiled is not null;

    public static Result<SchemaDocument> Parse(SchemaSource source, bool isNormalized, bool isStored)
    {
        JsonElement json = JsonText.Parse(source.Text);
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False))
        {
            return SchemaParser.Invalid(SchemaType.Json, $"it is {json.ValueKind}, an object is expected");
        }

        if (JsonDialects.FindErrors(json) is { Count: > 0 } errors)
        {
            return SchemaParser.Invalid(SchemaType.Json, string.Join("; ", errors));
        }

        (string, JsonElement)[] references =
        [
            .. source.Closure().Select(static reference => (reference.Reference.Name, JsonText.Parse(reference.Source.Text))),
        ];
        string text = JsonText.Write(json);
        string canonical = isNormalized ? JsonText.WriteSorted(json) : text;
        try
        {
            return new JsonSchemaDocument(source, text, canonical, new JsonScope(json, references));
        }
        catch (JsonException) when (isStored)
        {
            return new JsonSchemaDocument(source, text, canonical, new JsonScope(json, references, isLegacy: true));
        }
    }

    public override string? RecordName(ReadOnlySpan<byte> payload, bool isFramed) => title;

    public override string ToJson(ReadOnlyMemory<byte> payload, bool isFramed) => Encoding.UTF8.GetString(payload.Span);

    private protected override bool Fits(ReadOnlySpan<byte> payload, bool isFramed, PayloadCheck check)
    {
        try
        {
            Utf8JsonReader reader = new(payload, Reading);
            return (Utf8.IsValid(payload) || check.Fail("it is not valid UTF-8"))
                && reader.Read()
                && (compiled?.Check(ref reader, check) ?? library!.Check(ref reader, check))
                && (!reader.Read() || check.Fail("unexpected data follows the JSON value"));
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
            return check.Abort($"the pattern {late.Pattern} takes too long; simplify it");
        }
    }

    private protected override IReadOnlyList<string> Compare(SchemaDocument writer, CompatibilityFindings findings) =>
        JsonComparison.Compare(Scope, ((JsonSchemaDocument)writer).Scope, findings);
}
