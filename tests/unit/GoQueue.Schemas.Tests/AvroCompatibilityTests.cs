using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

public sealed class AvroCompatibilityTests
{
    [Theory]
    [InlineData("\"int\"", "\"long\"")]
    [InlineData("\"int\"", "\"double\"")]
    [InlineData("\"long\"", "\"float\"")]
    [InlineData("\"string\"", "[\"null\",\"string\"]")]
    [InlineData("""{"type":"enum","name":"E","symbols":["A"]}""", """{"type":"enum","name":"E","symbols":["A","B"]}""")]
    [InlineData("""{"type":"array","items":"int"}""", """{"type":"array","items":"long"}""")]
    [InlineData("""{"type":"map","values":"int"}""", """{"type":"map","values":"long"}""")]
    [InlineData(
        """{"type":"record","name":"R","fields":[{"name":"a","type":"int"},{"name":"b","type":"int"}]}""",
        """{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}"""
    )]
    public void Widening_reads_old_data_and_narrowing_does_not(string narrow, string wide)
    {
        Assert.Empty(OfAvro(wide).CheckCompatibility(OfAvro(narrow)));
        Assert.NotEmpty(OfAvro(narrow).CheckCompatibility(OfAvro(wide)));
    }

    [Theory]
    [InlineData("""{"name":"b","type":"string"}""", false)]
    [InlineData("""{"name":"b","type":"string","default":""}""", true)]
    [InlineData("""{"name":"b","type":["null","string"],"default":null}""", true)]
    public void A_new_field_needs_a_default(string field, bool isCompatible)
    {
        SchemaDocument before = OfAvro("""{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}""");
        SchemaDocument after = OfAvro($$"""{"type":"record","name":"R","fields":[{"name":"a","type":"int"},{{field}}]}""");

        Assert.Equal(isCompatible, after.CheckCompatibility(before).Count == 0);
        Assert.Empty(before.CheckCompatibility(after));
    }

    [Fact]
    public void Names_count_and_former_names_are_known()
    {
        SchemaDocument before = OfAvro("""{"type":"record","name":"shop.Old","fields":[{"name":"a","type":"int"}]}""");

        Assert.Equal(
            ["/: the writer may write record shop.Old, but the reader expects record shop.New"],
            OfAvro("""{"type":"record","name":"shop.New","fields":[{"name":"a","type":"int"}]}""").CheckCompatibility(before)
        );
        Assert.Empty(
            OfAvro("""{"type":"record","name":"shop.New","aliases":["Old"],"fields":[{"name":"b","aliases":["a"],"type":"int"}]}""")
                .CheckCompatibility(before)
        );
    }

    [Fact]
    public void A_list_that_contains_itself_is_compared()
    {
        const string List =
            """{"type":"record","name":"L","fields":[{"name":"next","type":["null","L"]},{"name":"value","type":"TYPE"}]}""";

        Assert.Empty(OfAvro(List.Replace("TYPE", "long")).CheckCompatibility(OfAvro(List.Replace("TYPE", "int"))));
        Assert.Equal(
            ["/value/: the writer may write long, but the reader expects int"],
            OfAvro(List.Replace("TYPE", "int")).CheckCompatibility(OfAvro(List.Replace("TYPE", "long")))
        );
    }

    [Fact]
    public void Logical_types_change_nothing() =>
        Assert.Empty(
            OfAvro("""{"type":"long","logicalType":"timestamp-millis"}""")
                .CheckCompatibility(OfAvro("""{"type":"long","logicalType":"of-a-later-version"}"""))
        );
}
