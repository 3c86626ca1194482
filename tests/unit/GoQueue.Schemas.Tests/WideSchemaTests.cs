using GoQueue.Core;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class WideSchemaTests
{
    [Theory]
    [InlineData("message A { # }", "int32 f@ = @;", true)]
    [InlineData("message A { oneof o { # } }", "int32 f@ = @;", true)]
    [InlineData("#", "message M@ {}", true)]
    [InlineData("enum E { Z = 0; # } message A {}", "V@ = @;", false)]
    [InlineData("message A { /* # */ }", "int32 f@ = @;", false)]
    [Trait("Speed", "Slow")]
    public void A_Protobuf_scope_is_limited_to_the_width_that_parses_quickly(string outer, string item, bool isRejected)
    {
        string items = string.Concat(Enumerable.Range(1, 5001).Select(i => item.Replace("@", $"{i}", StringComparison.Ordinal)));
        string text = "syntax = \"proto3\"; " + outer.Replace("#", items, StringComparison.Ordinal);

        Assert.Equal(isRejected ? ErrorCode.SchemaTooLarge : ErrorCode.None, Parse(SchemaType.Protobuf, text).Error.Code);
        Assert.True(SchemaParser.ParseStored(new SchemaSource(SchemaType.Protobuf, text, [])).IsOk);
    }

    [Fact]
    public void Unions_of_mutually_recursive_types_are_compared_within_the_work_limit()
    {
        Assert.Empty(Types("number").CheckCompatibility(Types("integer")));

        static string Link(int index) => $"{{'$ref':'#/$defs/d{index % 101}'}}";

        static SchemaDocument Types(string type) =>
            OfJson(
                Modern(
                    "'$ref':'#/$defs/d0','$defs':{"
                        + string.Join(
                            ',',
                            Enumerable
                                .Range(0, 101)
                                .Select(i =>
                                    $"'d{i}':{{'type':'object','required':['kind'],'properties':{{'next':{Link((3 * i) + 1)},"
                                    + $"'child':{{'oneOf':[{Link(7 * i)},{Link((7 * i) + 5)}]}},'kind':{{'const':{i}}},'value':{{'type':'{type}'}}}}}}"
                                )
                        )
                        + "}"
                )
            );
    }

    /// <summary>
    /// The new version has one more entry and the opposite order. Allocated bytes measure the work, independently of load.
    /// </summary>
    [Theory]
    [InlineData(SchemaType.Json, "{'additionalProperties':false,'properties':{*}}", "'f#':{'type':'integer'}")]
    [InlineData(SchemaType.Json, "{'enum':[*]}", "#")]
    [InlineData(SchemaType.Json, "{'oneOf':[*]}", "{'const':#}")]
    [InlineData(
        SchemaType.Json,
        "{'unevaluatedProperties':false,'oneOf':[*]}",
        "{'required':['k'],'properties':{'k':{'const':#},'f#':{}}}"
    )]
    [InlineData(SchemaType.Json, "{'unevaluatedProperties':false,'allOf':[*]}", "{'properties':{'f#':{'type':'integer'}}}")]
    [InlineData(SchemaType.Avro, "[*]", "{'type':'record','name':'R#','fields':[]}")]
    [InlineData(SchemaType.Avro, "{'type':'record','name':'R','fields':[*]}", "{'name':'f#','type':'int','default':0}")]
    [InlineData(SchemaType.Protobuf, "syntax = 'proto3'; message A { * }", "oneof o# { int32 f# = #; }")]
    [Trait("Speed", "Slow")]
    public void The_work_of_a_comparison_is_linear(SchemaType type, string frame, string entry)
    {
        Assert.InRange(Work(1000), 0, 20 * Work(100));

        long Work(int count)
        {
            SchemaDocument writer = Schema(Enumerable.Range(1, count));
            SchemaDocument reader = Schema(Enumerable.Range(1, count + 1).Reverse());
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Empty(reader.CheckCompatibility(writer));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        SchemaDocument Schema(IEnumerable<int> numbers) =>
            Parse(
                type,
                Quoted(
                    frame.Replace(
                        "*",
                        string.Join(type == SchemaType.Protobuf ? '\n' : ',', numbers.Select(number => entry.Replace("#", $"{number}")))
                    )
                )
            ).Value;
    }
}
