using System.Text;
using GoQueue.Core;

namespace GoQueue.Schemas.Tests;

internal static class Sample
{
    public static SchemaDocument OfJson(string text) => Parse(SchemaType.Json, text).Value;

    /// <summary>Replaces single quotes, which keep JSON in test data readable.</summary>
    public static string Quoted(string text) => text.Replace('\'', '"');

    public static string Modern(string keywords) => Quoted($"{{'$schema':'https://json-schema.org/draft/2020-12/schema',{keywords}}}");

    public static bool IsValid(SchemaDocument schema, string payload) =>
        schema.Validate(Encoding.UTF8.GetBytes(payload), isFramed: false) is null;

    public static SchemaDocument OfAvro(string text) => Parse(SchemaType.Avro, text).Value;

    public static SchemaDocument OfProto(string text) => Parse(SchemaType.Protobuf, $"syntax = \"proto3\"; package shop; {text}").Value;

    public static Result<SchemaDocument> Parse(SchemaType type, string text, params ReferencedSchema[] references) =>
        SchemaParser.Parse(new SchemaSource(type, text, references));

    public static ReferencedSchema Reference(SchemaType type, string name, string text) =>
        new(new SchemaReference(name, "shared", 1), new SchemaSource(type, text, []));
}
