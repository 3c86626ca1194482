using GoQueue.Core;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class InvalidSchemaTests
{
    [Theory]
    [InlineData(
        SchemaType.Json,
        "{'type':'array','items':{'type':'integer','maximum':'5'}}",
        "/items/maximum: string found, number expected"
    )]
    [InlineData(
        SchemaType.Json,
        "{'required':true,'minItems':-1}",
        "/required: boolean found, array expected; /minItems: -1 is below the minimum 0"
    )]
    [InlineData(SchemaType.Json, "\n{\n'type':'null',}", "line 3: The JSON object contains a trailing comma at the end")]
    [InlineData(SchemaType.Avro, "['null',{'type':'strin'}]", "Undefined name: strin at '[1]'")]
    [InlineData(
        SchemaType.Avro,
        "{'type':'record','name':'R','fields':['a']}",
        "each entry of 'fields' must be an object with a name and a type"
    )]
    [InlineData(SchemaType.Protobuf, "syntax = 'proto3'; import 'b.proto'; message A { B b = 1; }", "line 1: unable to find: 'b.proto'")]
    [InlineData(
        SchemaType.Protobuf,
        "\nsyntax = 'proto3';\nmesage B { int32 a = 1; }\nmessage A { B b = 1; }",
        "line 3: syntax error: 'mesage'"
    )]
    public void The_error_names_only_the_real_mistakes(SchemaType type, string text, string expected) =>
        Assert.Equal($"the {type} schema is not valid: {expected}", Parse(type, Quoted(text)).Error.Detail);

    [Theory]
    [InlineData("'string'", "''", "null")]
    [InlineData("'int'", "1", "2147483648")]
    [InlineData("'long'", "2147483648", "1.5")]
    [InlineData("'double'", "'NaN'", "'1'")]
    [InlineData("'boolean'", "true", "'true'")]
    [InlineData("'bytes'", "'ÿ'", "'€'")]
    [InlineData("['null','int']", "1", "'null'")]
    [InlineData("{'type':'enum','name':'E','symbols':['A']}", "'A'", "'B'")]
    [InlineData("{'type':'fixed','name':'F','namespace':null,'size':2}", "'ab'", "'a'")]
    [InlineData("{'type':'map','values':{'type':'array','items':'int'}}", "{'a':[1]}", "{'a':['1']}")]
    [InlineData(
        "{'type':'record','name':'I','fields':[{'name':'x','type':'int'},{'name':'y','type':'int','default':0}]}",
        "{'x':1}",
        "{'y':1}"
    )]
    public void An_Avro_default_must_be_a_value_of_its_type(string type, string valid, string invalid)
    {
        SchemaDocument empty = OfAvro(Quoted("{'type':'record','name':'R','fields':[]}"));
        SchemaDocument stored = SchemaParser.ParseStored(new SchemaSource(SchemaType.Avro, Record(invalid), [])).Value;

        Assert.Empty(OfAvro(Record(valid)).CheckCompatibility(empty));
        Assert.Contains("R.a: the default", Parse(SchemaType.Avro, Record(invalid)).Error.Detail, StringComparison.Ordinal);
        Assert.Equal(["/a: the field may be missing, and its default is invalid"], stored.CheckCompatibility(empty));
        Assert.Empty(OfAvro(Record(valid)).CheckCompatibility(stored));

        string Record(string value) => Quoted($"{{'type':'record','name':'R','fields':[{{'name':'a','type':{type},'default':{value}}}]}}");
    }

    [Theory]
    [InlineData(SchemaType.Avro, "{'type':'record','name':'R','fields':[{'name':'a','type':'int','default':null}]}", "a", "ab")]
    [InlineData(SchemaType.Avro, "{'type':'fixed','name':'long','size':1}", "a", "ab")]
    [InlineData(SchemaType.Avro, "{'type':'enum','name':'E','symbols':['a-b']}", "\0", "a")]
    [InlineData(SchemaType.Avro, "{'type':'undefined'}", null, "a")]
    [InlineData(
        SchemaType.Json,
        "{'items':{'$id':'in','items':{'$ref':'#/definitions/a'}},'definitions':{'a':{'const':1}}}",
        "[[1]]",
        "[[2]]"
    )]
    public void A_stored_schema_still_validates_although_it_cannot_be_registered(
        SchemaType type,
        string text,
        string? valid,
        string invalid
    )
    {
        SchemaDocument stored = SchemaParser.ParseStored(new SchemaSource(type, Quoted(text), [])).Value;

        Assert.Equal(ErrorCode.InvalidSchema, Parse(type, Quoted(text)).Error.Code);
        Assert.True(valid is null || IsValid(stored, valid));
        Assert.False(IsValid(stored, invalid));
    }
}
