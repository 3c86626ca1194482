using System.Text;
using System.Text.Json;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Schemas as a user would.</summary>
public sealed class SchemaTests(RunningBroker broker) : IClassFixture<RunningBroker>, IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("goqueue-schemas-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_format_is_registered_checked_enforced_and_shown()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1", "--schema-validation", "enforce");
        string subject = topic + "-value";
        // as Windows saves it
        string good = Save(
            "order.json",
            """{"type":"object","required":["id"],"properties":{"id":{"type":"integer"}}}""",
            Encoding.Unicode
        );
        string other = Save("other.json", """{"type":"object","required":["id"],"properties":{"id":{"type":"string"}}}""", Encoding.UTF8);

        JsonElement made = JsonDocument
            .Parse((await broker.RunAsync("schema", "register", subject, good, "-o", "json")).Output)
            .RootElement;
        string id = made.GetProperty("id").GetInt32().ToString();

        Assert.Equal(0, (await broker.RunAsync("schema", "check", subject, good)).Code);
        Assert.Contains(
            "the writer may write integer, but the reader expects string",
            (await broker.RunAsync("schema", "check", subject, other)).Text,
            StringComparison.Ordinal
        );
        Assert.Equal(1, (await broker.RunAsync("schema", "register", subject, other)).Code);
        Assert.Contains("\"integer\"", (await broker.RunAsync("schema", "get", id)).Text, StringComparison.Ordinal);
        Assert.Contains(subject, (await broker.RunAsync("schema", "list", topic)).Text, StringComparison.Ordinal);

        Assert.Equal(0, (await broker.RunAsync("produce", topic, "-m", """{"id":7}""", "--header", $"schema-id={id}")).Code);
        Assert.Equal(1, (await broker.RunAsync("produce", topic, "-m", """{"id":"x"}""", "--header", $"schema-id={id}")).Code);
        Assert.Equal("{\"id\":7}\n", (await broker.RunAsync("consume", topic, "--decode")).Text);

        Assert.Equal(0, (await broker.RunAsync("schema", "compatibility", "NONE", subject)).Code);
        Assert.Equal(0, (await broker.RunAsync("schema", "register", subject, other)).Code);
        Assert.Equal(0, (await broker.RunAsync("schema", "delete", subject)).Code);
        Assert.Equal(1, (await broker.RunAsync("schema", "get", subject)).Code);
    }

    [Fact]
    public async Task A_mistake_is_named_before_anything_is_sent()
    {
        Assert.Equal(2, (await broker.RunAsync("schema", "register", "a", Save("schema.txt", "{}", Encoding.UTF8))).Code);
        Assert.Equal(
            2,
            (await broker.RunAsync("schema", "register", "a", Save("schema.json", "{}", Encoding.UTF8), "--reference", "money")).Code
        );
        Assert.Equal(2, (await broker.RunAsync("schema", "compatibility", "SOME")).Code);
        Assert.Equal(1, (await broker.RunAsync("schema", "register", "a", "nowhere.json")).Code);
    }

    private string Save(string name, string text, Encoding encoding)
    {
        string path = Path.Combine(folder.FullName, name);
        File.WriteAllText(path, text, encoding);
        return path;
    }
}
