using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Cluster;

public sealed class DataCommandTests : IDisposable
{
    private readonly TempFolder data = new();
    private readonly InProcess cli = new();

    public DataCommandTests()
    {
        Directory.CreateDirectory(Full("partitions/a"));
        foreach (string file in (string[])["node.lock", "identity", "partitions/a/log"])
        {
            File.WriteAllText(Full(file), file);
        }
    }

    [Theory]
    [InlineData(".", "set-aside/1/partitions/a/log")]
    [InlineData("partitions/a/", "set-aside/1/a/log")]
    public async Task Only_a_complete_archive_replaces_files_that_were_set_aside(string path, string kept)
    {
        byte[] archive = (await RunAsync("export", path)).Output;
        Assert.Equal(1, (await RunAsync("import", path, archive)).Code);
        Assert.Equal(0, (await RunAsync("set-aside", path)).Code);
        for (int length = 0; length <= archive.Length - 1024; length += 256)
        {
            Assert.Equal((length, 1), (length, (await RunAsync("import", path, archive[..length])).Code));
        }

        Assert.Equal(0, (await RunAsync("import", path, archive)).Code);
        Assert.Equal("partitions/a/log", (await RunAsync("export", "partitions/a/log")).Text);
        Assert.Equal("partitions/a/log", (await RunAsync("export", kept)).Text);
        Assert.Equal(0, (await RunAsync("delete", "set-aside")).Code);
        Assert.Equal("identity\nnode.lock\npartitions/\n", (await RunAsync("list", ".")).Text);
    }

    [Fact]
    public async Task An_export_into_the_data_directory_does_not_read_its_own_output()
    {
        await File.WriteAllBytesAsync(Full("identity"), new byte[1 << 20]);

        Assert.Equal(0, (await cli.RunAsync("data", "export", data.Path, "--file", Full("partitions/self.tar"))).Code);

        Assert.InRange(new FileInfo(Full("partitions/self.tar")).Length, 1 << 20, 1_100_000);
    }

    [Theory]
    [InlineData("set-aside", "partitions", "cannot lock")]
    [InlineData("export", ".", "cannot lock")]
    [InlineData("import", "partitions/b", "cannot lock")]
    [InlineData("set-aside", "", "is empty")]
    [InlineData("list", "..", "not a part")]
    [InlineData("delete", "set-aside/../partitions", "not in set-aside")]
    public async Task The_files_of_a_running_node_are_protected(string command, string path, string error)
    {
        await using FileStream held = new(Full("node.lock"), FileMode.Open, FileAccess.ReadWrite, FileShare.None);

        Assert.Contains(error, (await RunAsync(command, path)).Error, StringComparison.Ordinal);
        Assert.True(File.Exists(Full("partitions/a/log")));
    }

    public void Dispose()
    {
        cli.Dispose();
        data.Dispose();
    }

    private string Full(string path) => Path.Combine(data.Path, path);

    private Task<CommandOutcome> RunAsync(string command, string path, byte[]? input = null) =>
        cli.RunWithInputAsync(input ?? [], "data", command, data.Path, path);
}
