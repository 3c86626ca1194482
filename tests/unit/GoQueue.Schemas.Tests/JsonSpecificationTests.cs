using System.Text;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Schemas.JsonSchemas;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class JsonSpecificationTests
{
    [Theory]
    [InlineData(
        "'$ref':'in','$defs':{'c':{'type':'integer'},'in':{'$id':'in','$ref':'#/$defs/c','$defs':{'c':{'type':'string'}}}}",
        "'a'",
        "1"
    )]
    [InlineData("'$ref':'#c','$defs':{'in':{'$id':'in','$anchor':'c','type':'integer'},'c':{'$anchor':'c','type':'string'}}", "'a'", "1")]
    [InlineData("'$ref':'a/b','$defs':{'a':{'$id':'a/','$defs':{'b':{'$id':'b','type':'string'}}}}", "'a'", "1")]
    [InlineData("'$id':'urn:shop:order','$ref':'urn:shop:order#/$defs/c','$defs':{'c':{'type':'string'}}", "'a'", "1")]
    [InlineData("'$ref':'https://json-schema.org/draft/2020-12/schema'", "{'not':{'maxItems':1}}", "{'not':{'maxItems':-1}}")]
    [InlineData("'maximum':1.7976931348623157e308", "1e308", "1e309")]
    [InlineData("'exclusiveMinimum':0", "1e-400", "-0.0")]
    [InlineData("'minimum':-100000000000000000000000000000001", "-1e32", "-100000000000000000000000000000001.5")]
    [InlineData("'multipleOf':3", "3e300", "1e300")]
    [InlineData("'multipleOf':0.0625", "1e99999", "0.1")]
    [InlineData("'multipleOf':11111111111111111111111e-60", "22222222222222222222222", "22222222222222222222223")]
    [InlineData("'type':'integer'", "1.5e400", "1.00000000000000000001")]
    [InlineData("'enum':[{'a':10,'b':[]}]", "{'b':[],'a':1.0e1}", "{'b':[],'a':1e99999999999}")]
    [InlineData("'items':{'const':1,'enum':[2]}", "[]", "[1]")]
    public void Keywords_follow_the_specification(string keywords, string valid, string invalid)
    {
        SchemaDocument schema = OfJson(Modern(keywords));

        Assert.True(IsValid(schema, Quoted(valid)));
        Assert.False(IsValid(schema, Quoted(invalid)));
    }

    [Theory]
    [InlineData(@"^\p{Letter}+$", "é𠮷", "é1")]
    [InlineData(@"^[\p{Script=Greek}\d]+$", "αβ1", "ab1")]
    [InlineData(@"^\P{L}$", "😀", "𠮷")]
    [InlineData("^.{2}$", "😀😀", "😀")]
    [InlineData("^[^a]$", "😀", "a")]
    [InlineData(@"^[😀-\u{1F602}]+$", "😁😂", "😃")]
    [InlineData(@"^\uD83D\uDE00{2}$", "😀😀", "😀")]
    [InlineData(@"^[\w-.]+$", "a-b.c", "é")]
    [InlineData(@"^[\D]\s$", "٣\uFEFF", "3 ")]
    [InlineData(@"\bcat", "écat", "ébobcat")]
    [InlineData("^[^].$", "\na", "a\r")]
    [InlineData(@"(?i)^a\p{IsGreek}$", "Aα", "Aa")]
    [InlineData("^[^]]+$", "ab", "a]")]
    [InlineData("^[a-z-[aeiou]]$", "b", "a")]
    public void Patterns_match_code_points_and_dotnet_syntax_still_works(string pattern, string valid, string invalid)
    {
        SchemaDocument schema = OfJson(JsonSerializer.Serialize(new { pattern }));

        Assert.True(IsValid(schema, JsonSerializer.Serialize(valid)));
        Assert.False(IsValid(schema, JsonSerializer.Serialize(invalid)));
    }

    [Fact]
    public void A_long_array_of_unique_items_is_valid() =>
        Assert.True(IsValid(OfJson(Modern("'uniqueItems':true")), JsonSerializer.Serialize(Enumerable.Range(0, 20_000))));

    [Fact]
    public void The_fallback_reports_the_location_of_an_error()
    {
        JsonSchemaDocument schema = WithDeepDynamicScope("'properties':{'a':{'items':{'$dynamicRef':'#t0'}}}", "'$ref':'NEXT'");

        Assert.True(IsValid(schema, """{"a":[1]}"""));
        PayloadCheck? error = schema.Validate("""{"a":[1,1e400]}"""u8, isFramed: false);
        Assert.Equal(("/a/1", "1e400 is above the maximum 5"), (error?.Path, error?.Reason));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void The_fallback_is_bounded_in_steps_stack_and_pattern_time()
    {
        JsonSchemaDocument exponential = WithDeepDynamicScope("'type':'null'", "'anyOf':[{'$ref':'NEXT'},{'$ref':'NEXT'}]");
        JsonSchemaDocument recursive = WithDeepDynamicScope("'items':{'$ref':'r0'},'patternProperties':{'^(a+)+$':false}", "'$ref':'NEXT'");
        byte[] nested = Encoding.UTF8.GetBytes(new string('[', 250) + new string(']', 250));

        Assert.True(exponential.Validate("1"u8, isFramed: false)?.IsAborted);
        Assert.True(recursive.Validate(nested, isFramed: false)?.IsAborted);
        Assert.True(IsValid(recursive, $$"""{"{{new string('a', 200)}}!":1}"""));
    }

    [Fact]
    public void A_remote_dynamic_reference_is_rejected() =>
        Assert.Contains(
            "fetches no remote schemas",
            Parse(SchemaType.Json, Modern("'$dynamicRef':'urn:shop:other#a'")).Error.Detail,
            StringComparison.Ordinal
        );

    /// <summary>A chain of resources that each define another dynamic anchor, which is too long for the fast path.</summary>
    private static JsonSchemaDocument WithDeepDynamicScope(string last, string link)
    {
        string chain = string.Concat(
            Enumerable
                .Range(0, 30)
                .Select(i =>
                    $"'r{i}':{{'$id':'r{i}',{link.Replace("NEXT", $"r{i + 1}")},'$defs':{{'t':{{'$dynamicAnchor':'t{i}','maximum':5}}}}}},"
                )
        );
        JsonSchemaDocument schema = (JsonSchemaDocument)OfJson(
            Modern($"'$ref':'r0','$defs':{{{chain}'r30':{{'$id':'r30',{last},'$defs':{{'t':{{'$dynamicAnchor':'t0'}}}}}}}}")
        );
        Assert.False(schema.IsCompiled);
        return schema;
    }
}
