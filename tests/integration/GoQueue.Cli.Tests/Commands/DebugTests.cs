using System.IO.Compression;
using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

public sealed class DebugTests : IAsyncLifetime
{
    private readonly RunningBroker broker = new() { IsProcess = true }; // only the server program keeps its recent log lines

    public Task InitializeAsync() => broker.InitializeAsync();

    public Task DisposeAsync() => broker.DisposeAsync();

    /// <summary>Who attaches it to a public report must not give away what is in the topics.</summary>
    [Fact]
    public async Task A_bundle_says_what_a_report_needs_and_nothing_of_what_is_in_messages()
    {
        using TempFolder folder = new();
        string topic = await broker.CreateTopicAsync();
        Assert.Equal(
            0,
            (
                await broker.RunAsync("produce", topic, "-m", "payload-zebra", "--key", "key-zebra", "--header", "head-zebra=value-zebra")
            ).Code
        );
        string path = Path.Combine(folder.Path, "case.zip");

        CommandOutcome outcome = await broker.RunAsync("debug", "bundle", "--file", path, "--log-lines", "500");

        Assert.True(outcome.Code == 0, outcome.Error);
        Assert.Equal(path + "\n", outcome.Text);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        }

        Dictionary<string, string> files = Read(path);
        Assert.Equal(
            [
                "README.txt",
                "cluster/brokers.json",
                "cluster/cluster.json",
                "cluster/events.json",
                "cluster/groups.json",
                "cluster/health.json",
                "cluster/partitions.json",
                "cluster/reassignment.json",
                "cluster/topics.json",
                "nodes/node-1/connections.json",
                "nodes/node-1/log.txt",
                "nodes/node-1/metrics.txt",
                "nodes/node-1/process.json",
                "nodes/node-1/settings.json",
            ],
            files.Keys.Order(StringComparer.Ordinal)
        );
        Assert.Contains(topic, files["cluster/topics.json"], StringComparison.Ordinal);
        Assert.Contains("Node node-1 is ready", files["nodes/node-1/log.txt"], StringComparison.Ordinal);
        Assert.Contains("dotnet_gc_heap_bytes", files["nodes/node-1/metrics.txt"], StringComparison.Ordinal);
        Assert.Contains("goqueue-cli/", files["nodes/node-1/connections.json"], StringComparison.Ordinal);
        Assert.NotEqual(0, JsonDocument.Parse(files["nodes/node-1/process.json"]).RootElement.GetProperty("threads").GetArrayLength());
        Assert.All(files, file => Assert.DoesNotContain("zebra", file.Value, StringComparison.Ordinal));

        CommandOutcome again = await broker.RunAsync("debug", "bundle", "--file", path);
        Assert.Equal(1, again.Code);
        Assert.Contains("already exists", again.Error, StringComparison.Ordinal);
        Assert.Equal([path], Directory.GetFiles(folder.Path));
    }

    private static Dictionary<string, string> Read(string path)
    {
        using ZipArchive archive = ZipFile.OpenRead(path);
        return archive.Entries.ToDictionary(
            entry => entry.FullName,
            entry =>
            {
                using StreamReader text = new(entry.Open());
                return text.ReadToEnd();
            },
            StringComparer.Ordinal
        );
    }
}
