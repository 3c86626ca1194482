using GoQueue.Testing;

namespace GoQueue.Server.Tests.Processes;

[Trait("Speed", "Slow")]
public sealed class StartupCacheTests : IDisposable
{
    private readonly TempFolder folder = new();

    private string Cache => Path.Combine(folder.Path, ".cache");

    public void Dispose() => folder.Dispose();

    /// <summary>The cache is inside the data directory, as for a service account whose home is that directory.</summary>
    [Fact]
    public async Task A_node_saves_one_profile_and_replaces_it_if_it_is_truncated()
    {
        Directory.CreateDirectory(Cache);
        await StartAndStopAsync();
        string profile = Assert.Single(Directory.GetFileSystemEntries(Path.Combine(Cache, "goqueue")));
        await File.WriteAllBytesAsync(profile, (await File.ReadAllBytesAsync(profile))[..1000]);

        await StartAndStopAsync();

        Assert.Equal(profile, Assert.Single(Directory.GetFileSystemEntries(Path.Combine(Cache, "goqueue"))));
        Assert.InRange(new FileInfo(profile).Length, 10_000, 1 << 20);
    }

    [Fact]
    public async Task A_node_starts_if_the_cache_cannot_be_written()
    {
        await File.WriteAllTextAsync(Cache, "not a directory");

        await StartAndStopAsync();

        Assert.Equal("not a directory", await File.ReadAllTextAsync(Cache));
    }

    private async Task StartAndStopAsync()
    {
        using ServerProcessHandle server = ServerProcessHandle.StartOn(
            [("XDG_CACHE_HOME", Cache), ("DOTNET_PROCESSOR_COUNT", "2"), ("DOTNET_MultiCoreJitMinNumCpus", "1")],
            folder.Path
        );
        using HttpClient http = await server.ReadyAsync();
        server.Signal("TERM");
        Assert.Equal((0, string.Empty), await server.EndAsync());
    }
}
