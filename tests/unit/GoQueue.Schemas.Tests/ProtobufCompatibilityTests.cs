using GoQueue.Core;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class ProtobufCompatibilityTests
{
    [Theory]
    [InlineData("message A { int32 a = 1; }", "message A { int32 a = 1; string b = 2; }", true, true)]
    [InlineData("message A { int32 a = 1; }", "message A { int32 other = 1; }", true, true)]
    [InlineData("message A { int32 a = 1; }", "message A { int64 a = 1; }", true, true)]
    [InlineData("message A { string a = 1; }", "message A { bytes a = 1; }", true, true)]
    [InlineData("message A { string a = 1; }", "message A { repeated string a = 1; }", true, true)]
    [InlineData("message A { int32 a = 1; }", "message A { repeated int32 a = 1; }", false, false)]
    [InlineData("message A { int32 a = 1; }", "message A { sint32 a = 1; }", false, false)]
    [InlineData("message A { int32 a = 1; }", "message A { string a = 1; }", false, false)]
    [InlineData("message A { int32 a = 1; }", "message A { int32 a = 1; } message B { int32 a = 1; }", true, false)]
    [InlineData("message A { oneof c { int32 a = 1; int32 b = 2; } }", "message A { oneof c { int32 a = 1; } }", false, true)]
    [InlineData("message A { int32 a = 1; int32 b = 2; }", "message A { oneof c { int32 a = 1; int32 b = 2; } }", false, true)]
    [InlineData("message A { map<string, int32> a = 1; }", "message A { map<string, string> a = 1; }", false, false)]
    [InlineData("message A { B a = 1; } message B {} message C {}", "message A { C a = 1; } message B {} message C {}", false, false)]
    [InlineData("message A { int32 a = 1; oneof c { int32 b = 2; } }", "message A { oneof c { int32 a = 1; int32 b = 2; } }", false, true)]
    [InlineData(
        "message A { oneof c { int32 a = 1; } oneof d { int32 b = 2; } }",
        "message A { oneof e { int32 a = 1; int32 b = 2; } }",
        false,
        true
    )]
    [InlineData("message A { oneof c { int32 a = 1; int32 b = 2; } }", "message A { oneof d { int32 a = 1; } }", false, true)]
    [InlineData("message A { oneof c { int32 a = 1; int32 b = 2; } }", "message A { oneof d { int32 a = 1; int32 b = 2; } }", true, true)]
    public void Changes_are_judged_by_their_bytes(string before, string after, bool isBackward, bool isForward)
    {
        IReadOnlyList<string> backward = OfProto(after).CheckCompatibility(OfProto(before));
        IReadOnlyList<string> forward = OfProto(before).CheckCompatibility(OfProto(after));

        Assert.True(isBackward == (backward.Count == 0), string.Join("; ", backward));
        Assert.True(isForward == (forward.Count == 0), string.Join("; ", forward));
    }

    [Theory]
    [InlineData("v1", "int32", true)]
    [InlineData("v2", "int64", true)]
    [InlineData("v1", "string", false)]
    [InlineData("v2", "string", false)]
    public void Imported_messages_are_compared_by_their_fields(string package, string amountType, bool isCompatible)
    {
        Assert.Equal(isCompatible, Order(package, amountType).CheckCompatibility(Order("v1", "int64")).Count == 0);

        static SchemaDocument Order(string scope, string type) =>
            Parse(
                SchemaType.Protobuf,
                $$"""syntax = "proto3"; import "price.proto"; message Order { map<string, {{scope}}.Price> prices = 1; }""",
                Reference(
                    SchemaType.Protobuf,
                    "price.proto",
                    $$"""
                    syntax = "proto3"; package {{scope}};
                    message Price { Price previous = 1; Amount amount = 2; } message Amount { {{type}} cents = 1; }
                    """
                )
            ).Value;
    }

    [Fact]
    public void An_optional_field_cannot_become_required() =>
        Assert.NotEmpty(
            Parse(SchemaType.Protobuf, "message A { required int32 a = 1; }")
                .Value.CheckCompatibility(Parse(SchemaType.Protobuf, "message A { optional int32 a = 1; }").Value)
        );
}
