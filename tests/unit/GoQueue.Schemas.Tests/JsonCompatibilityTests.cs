using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

/// <summary>The published tables of rules S3 and S4: each change in the direction in which the new schema reads old data.</summary>
public sealed class JsonCompatibilityTests
{
    private const string Open = "";
    private const string Closed = ",\"additionalProperties\":false";
    private const string PartlyOpen = ",\"additionalProperties\":{\"type\":\"string\"}";

    [Theory]
    [InlineData(Open, """{}""", """{"b":{"type":"string"}}""", "", false)] // add an optional property
    [InlineData(Closed, """{}""", """{"b":{"type":"string"}}""", "", true)]
    [InlineData(PartlyOpen, """{}""", """{"b":{"type":"string"}}""", "", true)]
    [InlineData(PartlyOpen, """{}""", """{"b":{"type":"integer"}}""", "", false)] // it does not fit what covered it
    [InlineData(Open, """{}""", """{"b":{"type":"string","default":""}}""", "b", false)] // add a required one with a default
    [InlineData(Closed, """{}""", """{"b":{"type":"string","default":""}}""", "b", true)]
    [InlineData(Open, """{}""", """{"b":{"type":"string"}}""", "b", false)] // without a default
    [InlineData(Closed, """{}""", """{"b":{"type":"string"}}""", "b", false)]
    [InlineData(Open, """{}""", """{"b":{}}""", "", true)] // add one that takes anything
    [InlineData(Closed, """{}""", """{"b":{}}""", "", true)]
    [InlineData(Open, """{"b":{"type":"string"}}""", """{}""", "", true)] // remove one
    [InlineData(Closed, """{"b":{"type":"string"}}""", """{}""", "", false)]
    [InlineData(PartlyOpen, """{"b":{"type":"string"}}""", """{}""", "", true)] // covered
    [InlineData(PartlyOpen, """{"b":{"type":"integer"}}""", """{}""", "", false)]
    [InlineData(Closed, """{"b":false}""", """{}""", "", true)] // it never came
    public void Properties_come_and_go_by_the_content_model(string model, string before, string after, string required, bool isCompatible)
    {
        string demand = required.Length > 0 ? $",\"required\":[\"{required}\"]" : string.Empty;

        IReadOnlyList<string> reasons = OfJson($$"""{"type":"object","properties":{{after}}{{demand}}{{model}}}""")
            .CheckCompatibility(OfJson($$"""{"type":"object","properties":{{before}}{{model}}}"""));

        Assert.True(isCompatible == (reasons.Count == 0), string.Join("; ", reasons));
    }

    /// <summary>Every change is fine in one direction and not in the other.</summary>
    [Theory]
    [InlineData("""{"type":"integer"}""", """{"type":"number"}""")]
    [InlineData("""{"type":"string"}""", """{"type":["string","null"]}""")]
    [InlineData("""{"type":"string"}""", """{"anyOf":[{"type":"string"},{"type":"integer"}]}""")]
    [InlineData("""{"type":"integer","maximum":10}""", """{"type":"integer","maximum":11}""")]
    [InlineData("""{"type":"integer","maximum":10}""", """{"type":"integer","exclusiveMaximum":11}""")]
    [InlineData("""{"type":"integer","minimum":2}""", """{"type":"integer","minimum":1}""")]
    [InlineData("""{"type":"integer","minimum":2}""", """{"type":"integer","exclusiveMinimum":1}""")]
    [InlineData("""{"type":"number","minimum":2}""", """{"type":"number"}""")]
    [InlineData("""{"type":"integer","multipleOf":10}""", """{"type":"integer","multipleOf":5}""")]
    [InlineData("""{"type":"string","pattern":"^a"}""", """{"type":"string"}""")]
    [InlineData("""{"type":"string","maxLength":10}""", """{"type":"string","maxLength":20}""")]
    [InlineData("""{"type":"string","minLength":10}""", """{"type":"string","minLength":2}""")]
    [InlineData("""{"type":"array","maxItems":1}""", """{"type":"array"}""")]
    [InlineData("""{"type":"array","minItems":2}""", """{"type":"array","minItems":1}""")]
    [InlineData("""{"type":"array","uniqueItems":true}""", """{"type":"array"}""")]
    [InlineData("""{"type":"array","items":{"type":"integer"}}""", """{"type":"array","items":{"type":"number"}}""")]
    [InlineData("""{"type":"object","maxProperties":1}""", """{"type":"object","maxProperties":2}""")]
    [InlineData("""{"type":"object","required":["a"]}""", """{"type":"object"}""")]
    [InlineData("""{"enum":["a"]}""", """{"enum":["a","b"]}""")]
    [InlineData("""{"const":"a"}""", """{"type":"string","maxLength":1}""")]
    [InlineData("""{"oneOf":[{"type":"string"}]}""", """{"oneOf":[{"type":"string"},{"type":"null"}]}""")]
    [InlineData("""{"allOf":[{"type":"string"},{"maxLength":3}]}""", """{"allOf":[{"type":"string"}]}""")]
    [InlineData("""{"type":"string","not":{"maxLength":3}}""", """{"type":"string","not":{"maxLength":2}}""")]
    [InlineData("""{"type":"object","dependencies":{"a":["b","c"]}}""", """{"type":"object","dependencies":{"a":["b"]}}""")]
    [InlineData("""{"type":"object","dependencies":{"a":["b"]}}""", """{"type":"object"}""")]
    [InlineData(
        """{"type":"object","properties":{"a":{"type":"integer"}}}""",
        """{"type":"object","properties":{"a":{"type":["integer","string"]}}}"""
    )]
    public void Widening_reads_old_data_and_narrowing_does_not(string narrow, string wide)
    {
        Assert.Empty(OfJson(wide).CheckCompatibility(OfJson(narrow)));
        Assert.NotEmpty(OfJson(narrow).CheckCompatibility(OfJson(wide)));
    }

    [Theory]
    [InlineData("""{"type":"string","title":"a","description":"b","default":"c","$id":"http://example.com/a"}""", """{"type":"string"}""")]
    [InlineData("""{"$ref":"#/definitions/a","definitions":{"a":{"type":"string"}}}""", """{"type":"string"}""")]
    [InlineData("""{"anyOf":[{"type":"string"},{"type":"null"}]}""", """{"type":["null","string"]}""")]
    public void What_does_not_change_the_data_changes_nothing(string one, string other)
    {
        Assert.Empty(OfJson(one).CheckCompatibility(OfJson(other)));
        Assert.Empty(OfJson(other).CheckCompatibility(OfJson(one)));
    }

    [Theory]
    [InlineData("'unevaluatedProperties':false,'allOf':[{'properties':{*}}]", "", "'a':{'type':'null'}")]
    [InlineData("'unevaluatedProperties':false,'if':{'required':['a']},'then':{'properties':{'a':{}*}}", "", ",'b':{'type':'null'}")]
    [InlineData("'unevaluatedProperties':{'type':'*'}", "integer", "number")]
    [InlineData("'unevaluatedItems':false,'prefixItems':[{}*]", "", ",{'type':'null'}")]
    [InlineData("'contains':{'type':'null'},'minContains':*", "2", "1")]
    [InlineData("'contains':{'type':'null'},'maxContains':*", "1", "2")]
    [InlineData("'dependentSchemas':{'a':{'$ref':'#/$defs/d'}},'$defs':{'d':{'maxProperties':*}}", "1", "2")]
    [InlineData("'if':{'type':'string'},'then':{'$ref':'#/$defs/d'},'$defs':{'d':{'maxLength':*}}", "1", "2")]
    [InlineData("'items':{'$dynamicRef':'#d'},'$defs':{'d':{'$dynamicAnchor':'d','type':'*'}}", "integer", "number")]
    [InlineData("'additionalProperties':false,'patternProperties':{'^a':{}*}", "", ",'^b':{'type':'null'}")]
    [InlineData("'*':[{'required':['a']},{'required':['b']}]", "oneOf", "anyOf")]
    [InlineData("'maximum':*", "1e300", "1e301")]
    public void Keywords_of_2020_12_are_compared_by_their_meaning(string keywords, string narrow, string wide)
    {
        SchemaDocument before = OfJson(Modern(keywords.Replace("*", narrow)));
        SchemaDocument after = OfJson(Modern(keywords.Replace("*", wide)));

        Assert.Empty(after.CheckCompatibility(before));
        Assert.NotEmpty(before.CheckCompatibility(after));
    }

    [Fact]
    public void Another_type_is_incompatible_both_ways()
    {
        Assert.Equal(
            ["#/properties/a: the writer may write string, but the reader expects integer"],
            OfJson("""{"properties":{"a":{"type":"integer"}}}""").CheckCompatibility(OfJson("""{"properties":{"a":{"type":"string"}}}"""))
        );
        Assert.NotEmpty(OfJson("""{"type":"string"}""").CheckCompatibility(OfJson("""{"type":"integer"}""")));
    }

    /// <summary>S5: the tree contains itself; what is different stands behind the place where it does.</summary>
    [Fact]
    public void A_difference_behind_a_recursion_is_found()
    {
        const string Tree =
            """{"$ref":"#/definitions/tree","definitions":{"tree":{"type":"object","properties":{"children":{"type":"array","items":{"$ref":"#/definitions/tree"}},"value":{"type":"TYPE"}}}}}""";
        SchemaDocument numbers = OfJson(Tree.Replace("TYPE", "number"));
        SchemaDocument integers = OfJson(Tree.Replace("TYPE", "integer"));

        Assert.Empty(numbers.CheckCompatibility(numbers));
        Assert.Empty(numbers.CheckCompatibility(integers));
        Assert.NotEmpty(integers.CheckCompatibility(numbers));
    }

    [Fact]
    public void Nested_alternatives_are_compared_in_bounded_time()
    {
        Assert.Empty(Nested(4).CheckCompatibility(Nested(3)));
        Assert.NotEmpty(Nested(3).CheckCompatibility(Nested(4)));

        static SchemaDocument Nested(int maxLength)
        {
            IEnumerable<string> levels = Enumerable
                .Range(0, 40)
                .Select(static i =>
                    $$$$"""
                        "d{{{{i}}}}":{"oneOf":[{"properties":{"a":{"$ref":"#/definitions/d{{{{i
                            + 1}}}}"}}},{"properties":{"b":{"$ref":"#/definitions/d{{{{i + 1}}}}"}}}]}
                        """
                );
            return OfJson(
                $$$$"""{"$ref":"#/definitions/d0","definitions":{{{{{string.Join(",", levels)}}}},"d40":{"type":"string","maxLength":{{{{maxLength}}}}}}}"""
            );
        }
    }
}
