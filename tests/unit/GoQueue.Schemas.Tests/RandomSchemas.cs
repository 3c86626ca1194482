namespace GoQueue.Schemas.Tests;

/// <summary>Generates 2020-12 schemas with embedded resources, anchors and dynamic references, and values that often match them.</summary>
/// <param name="mutation">The number of the draw that is altered, which yields a similar schema for the same seed.</param>
internal sealed class RandomSchemas(int seed, int mutation = -1)
{
    private readonly Random random = new(seed);
    private int draws;

    public string Choice { get; init; } = "oneOf";

    public string Document() =>
        Sample.Modern(
            $"'$id':'https://example.com/root',{Keywords(2)},'$defs':{{'code':{{'$anchor':'code',{Assertion()}}},"
                + $"'list':{Resource("list", "'items':{'$dynamicRef':'#code'}")},'derived':{Resource("derived", "'$ref':'list'")},"
                + $"'bundle':{Resource("bundle", "'properties':{'a':{'$ref':'#/$defs/code'},'b':{'$ref':'#code'}}")}}}"
        );

    public string Value(int depth = 2) =>
        Next(depth > 0 ? 4 : 1) switch
        {
            0 => Pick("null", "1", "2.0", "2.5", "3e0", "\"a\"", "\"bb\""),
            1 => $"[{string.Join(',', Enumerable.Range(0, Next(4)).Select(_ => Value(Next(depth))))}]",
            _ => $"{{{string.Join(',', "abc".Where(_ => Next(2) == 0).Select(name => $"\"{name}\":{Value(Next(depth))}"))}}}",
        };

    private string Resource(string id, string keywords) =>
        $"{{'$id':'{id}',{keywords},'$defs':{{'code':{{'{Pick("$dynamicAnchor", "$dynamicAnchor", "$anchor")}':'code',{Assertion()}}}}}}}";

    private string Schema(int depth) => $"{{{(depth > 0 ? Keywords(depth) : Assertion())}}}";

    private string Keywords(int depth) =>
        string.Join(',', Enumerable.Range(0, 3).Select(_ => Next(15)).Distinct().Select(kind => Keyword(kind, depth - 1)));

    private string Keyword(int kind, int depth) =>
        kind switch
        {
            0 => $"'properties':{{'{Pick("a", "b")}':{Schema(depth)}}}",
            1 => $"'patternProperties':{{'{Pick("^a", "^c", "[ab]")}':{Schema(depth)}}}",
            2 => $"'additionalProperties':{Pick("false", Schema(depth))}",
            3 => $"'unevaluatedProperties':{Pick("false", Schema(depth))}",
            4 => $"'prefixItems':[{Schema(depth)}]",
            5 => $"'{Pick("items", "unevaluatedItems")}':{Pick("false", Schema(depth))}",
            6 => $"'contains':{Schema(depth)},'{Pick("minContains", "maxContains")}':{1 + Next(2)}",
            7 => $"'allOf':[{Schema(depth)},{Schema(depth)}]",
            8 => $"'{Pick("anyOf", Choice)}':[{Schema(depth)},{Schema(depth)}]",
            9 => $"'if':{Schema(depth)},'{Pick("then", "else")}':{Schema(depth)}",
            10 => $"'dependentSchemas':{{'{Pick("a", "b")}':{Schema(depth)}}}",
            11 => $"'not':{Schema(depth)}",
            12 => $"'$ref':'{Pick("list", "derived", "bundle", "#code", "bundle#code")}'",
            13 => $"'dependentRequired':{{'a':['{Pick("b", "c")}']}}",
            _ => Assertion(),
        };

    private string Assertion() =>
        Pick(
            "'type':'integer'",
            "'type':'number'",
            "'type':'string'",
            "'type':['object','null']",
            "'minimum':2",
            "'multipleOf':1.5",
            "'maxLength':1",
            "'enum':[1,'a']",
            "'const':1",
            "'required':['a']",
            "'uniqueItems':true",
            "'title':'any'"
        );

    private string Pick(params string[] choices) => choices[Next(choices.Length)];

    private int Next(int count) => (random.Next(count) + (draws++ == mutation ? 1 : 0)) % count;
}
