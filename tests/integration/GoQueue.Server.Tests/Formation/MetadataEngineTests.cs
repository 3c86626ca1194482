using System.Text.Json;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting;
using GoQueue.Server.Hosting.DataDirectory;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.Logging;

namespace GoQueue.Server.Tests.Formation;

/// <summary>The engine of the metadata quorum belongs to the data, whatever the next start is told.</summary>
[Trait("Speed", "Slow")]
public sealed class MetadataEngineTests
{
    [Fact]
    public async Task Data_keeps_its_engine_a_start_with_another_one_is_refused_and_conversion_changes_it()
    {
        using TempFolder folder = new();
        await using (TestNode node = await TestNode.StartAsync(["metadata.engine=dotnext"], folder: folder.Path))
        {
            await node.CreateTopicAsync("kept");
            Assert.Equal("dotnext", await EngineAsync(node));
        }

        StartupException refused = await Assert.ThrowsAsync<StartupException>(() => OpenAsync(folder.Path, "metadata.engine=builtin"));
        Assert.Equal(ExitCodes.DataDirectoryRefused, refused.ExitCode);
        Assert.Contains("goqueue cluster convert-metadata --to builtin", refused.Message, StringComparison.Ordinal);

        await using (TestNode told = await TestNode.StartAsync(folder: folder.Path))
        {
            Assert.Equal("dotnext", await EngineAsync(told));
        }

        MetadataConversion.Run(folder.Path, "builtin");
        await using TestNode converted = await TestNode.StartAsync(["metadata.engine=builtin"], folder: folder.Path);
        Assert.Equal("builtin", await EngineAsync(converted));
        Assert.Equal(0, await converted.PublishAsync("kept", """{"value":"there"}"""));
    }

    [Fact]
    public async Task A_node_that_formed_its_cluster_alone_does_not_start_without_its_metadata_log()
    {
        using TempFolder folder = new();
        await using (TestNode node = await TestNode.StartAsync(["metadata.engine=builtin"], folder: folder.Path))
        {
            await node.CreateTopicAsync("kept");
        }

        Directory.Delete(Path.Combine(folder.Path, "metadata"), recursive: true);

        StartupException refused = await Assert.ThrowsAsync<StartupException>(() => OpenAsync(folder.Path, "metadata.engine=builtin"));
        Assert.Equal(ExitCodes.DataDirectoryRefused, refused.ExitCode);
        Assert.Contains("is missing", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_starts_alone_has_the_builtin_engine()
    {
        await using TestNode node = await TestNode.StartAsync();
        Assert.Equal("builtin", await EngineAsync(node));
    }

    private static async Task<string?> EngineAsync(TestNode node) =>
        (await node.SendAsync("GET", "/v1/admin/quorum")).Json.GetProperty("engine").GetString();

    /// <summary>As far as the start of a process goes before it is refused.</summary>
    private static async Task OpenAsync(string folder, string setting)
    {
        ServerOptions options = TestNode.Options(folder, [setting]);
        using DataDirectoryClaim claim = DataDirectoryClaim.Take(options, TimeProvider.System);
        await using ServerHost host = ServerHost.Build(
            options,
            BrokerComposition.For(claim, options),
            LoggerFactory.Create(static _ => { })
        );
        await host.StartAsync(default);
    }
}
