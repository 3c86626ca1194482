using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Schemas;
using GoQueue.Schemas;

namespace GoQueue.Broker.Tests.Schemas;

public sealed class RegistryTests
{
    /// <summary>Each level has two schemas that build on both of the level below: there are 2^40 ways from the top to the bottom.</summary>
    [Fact]
    public async Task Schemas_that_share_what_they_build_on_are_looked_at_once()
    {
        await using TestBroker broker = TestBroker.Open();
        for (int level = 0; level < 40; level++)
        {
            SchemaReference[] below = level == 0 ? [] : [new("a", $"a{level - 1}", 1), new("b", $"b{level - 1}", 1)];
            foreach (string side in (string[])["a", "b"])
            {
                Result<RegisteredSchema> made = await broker.Schemas.RegisterAsync(
                    $"{side}{level}",
                    new SchemaDraft(SchemaType.Avro, "\"long\"", below),
                    CancellationToken.None
                );
                Assert.True(made.IsOk, made.Error.Detail);
            }
        }
    }

    [Fact]
    public async Task The_registry_is_there_again_after_a_restart()
    {
        TestBroker broker = TestBroker.Open();
        int id = (
            await broker.Schemas.RegisterAsync("orders-value", new SchemaDraft(SchemaType.Avro, "\"long\"", []), CancellationToken.None)
        )
            .Value
            .Schema
            .Id;
        await broker.DisposeAsync();

        await using TestBroker again = TestBroker.Open(broker.Disk);

        Assert.Equal("\"long\"", (await again.Schemas.FindAsync(id, CancellationToken.None)).Value.Text);
    }

    [Fact]
    public async Task A_schema_of_an_earlier_release_can_be_imported_used_and_corrected_but_not_newly_registered()
    {
        const string Text = """{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":null}]}""";
        SchemaDraft draft = new(SchemaType.Avro, Text, []);
        CancellationToken none = CancellationToken.None;
        await using TestBroker broker = TestBroker.Open();
        await broker.Schemas.SetModeAsync("old", SchemaMode.Import, isForced: false, none);
        SchemaImage imported = (await broker.Schemas.RegisterAsync("old", draft with { Id = 7, Version = 1 }, none)).Value.Schema;
        await broker.Schemas.SetModeAsync("old", null, isForced: false, none);

        Assert.Equal("""{"a":1}""", broker.Schemas.Decode(imported, [2], isFramed: false).Value);
        Assert.Equal(7, (await broker.Schemas.RegisterAsync("old", draft, none)).Value.Schema.Id);
        Assert.Equal(7, (await broker.Schemas.LookUpAsync("old", draft, includesDeleted: false, none)).Value.Schema.Id);
        Assert.Equal(ErrorCode.InvalidSchema, (await broker.Schemas.RegisterAsync("new", draft, none)).Error.Code);
        Assert.True((await broker.Schemas.RegisterAsync("old", draft with { Text = Text.Replace("null", "0") }, none)).IsOk);
    }

    [Fact]
    public void What_was_parsed_is_kept_up_to_a_bound_and_what_is_in_use_stays()
    {
        SchemaDocuments documents = new();
        SchemaDocument used = Open(0);
        for (int i = 1; i < 1500; i++)
        {
            Open(i);
            Assert.Same(used, Open(0));
        }

        Assert.Equal(1000, documents.Count);

        SchemaDocument Open(int id) =>
            documents
                .Open(
                    SchemaRegistry.Empty,
                    new SchemaImage
                    {
                        Id = id,
                        Fingerprint = new Guid(id, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1),
                        Type = SchemaType.Avro,
                        Text = "\"long\"",
                        References = [],
                    }
                )
                .Value;
    }
}
