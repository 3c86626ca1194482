using System.Text;
using System.Text.Json;
using GoQueue.Schemas.JsonSchemas;
using GoQueue.Schemas.JsonSchemas.Library;
using GoQueue.Testing;
using Json.Schema;
using static GoQueue.Schemas.Tests.Sample;

namespace GoQueue.Schemas.Tests;

[Trait("Speed", "Scaled")]
public sealed class JsonPropertyTests
{
    [Fact]
    public void The_fast_path_the_fallback_and_the_plain_library_agree()
    {
        int valid = 0;
        for (int seed = 0; seed < Iterations.Of(400); seed++)
        {
            RandomSchemas random = new(seed);
            JsonSchemaDocument schema = (JsonSchemaDocument)OfJson(random.Document());
            LibraryValidator fallback = new(schema.Scope);
            JsonSchema plain = JsonSchema.FromText(schema.Text, new BuildOptions { SchemaRegistry = new SchemaRegistry() });
            Assert.True(schema.IsCompiled);
            for (int i = 0; i < 10; i++)
            {
                string value = random.Value();
                Utf8JsonReader reader = new(Encoding.UTF8.GetBytes(value));
                reader.Read();
                bool expected = plain.Evaluate(JsonElement.Parse(value)).IsValid;

                Assert.True(expected == IsValid(schema, value), $"the fast path returns {!expected} for {value} and {schema.Text}");
                Assert.True(
                    expected == fallback.Check(ref reader, PayloadCheck.Begin(value.Length)),
                    $"the fallback returns {!expected} for {value} and {schema.Text}"
                );
                valid += expected ? 1 : 0;
            }
        }

        Assert.InRange(valid, Iterations.Of(800), Iterations.Of(3200));
    }

    /// <summary>The schemas have no <c>oneOf</c>, whose branches may overlap partly without counting as a conflict.</summary>
    [Fact]
    public void A_compatible_reader_accepts_every_value_of_the_writer()
    {
        int compatible = 0;
        for (int seed = 0; seed < Iterations.Of(1500); seed++)
        {
            RandomSchemas random = new(seed) { Choice = "anyOf" };
            SchemaDocument writer = OfJson(random.Document());
            SchemaDocument reader = OfJson(new RandomSchemas(seed, mutation: seed % 23) { Choice = "anyOf" }.Document());
            Assert.True(OfJson(writer.Text).CheckCompatibility(writer).Count == 0, $"{writer.Text} is incompatible with itself");
            if (reader.CheckCompatibility(writer).Count > 0)
            {
                continue;
            }

            compatible++;
            foreach (string value in Enumerable.Range(0, 60).Select(_ => random.Value()).Where(value => IsValid(writer, value)))
            {
                Assert.True(IsValid(reader, value), $"{reader.Text} rejects {value}, which is valid for {writer.Text}");
            }
        }

        Assert.InRange(compatible, Iterations.Of(300), Iterations.Of(1200));
    }
}
