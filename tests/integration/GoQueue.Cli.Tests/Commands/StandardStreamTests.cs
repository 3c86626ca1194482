using System.IO.Compression;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

[Collection(nameof(SharedBroker))]
public sealed class StandardStreamTests(RunningBroker broker)
{
    [Fact]
    public async Task A_bundle_goes_to_standard_output()
    {
        CommandOutcome outcome = await broker.RunAsync("debug", "bundle", "--file", "-");

        await using ZipArchive archive = new(new MemoryStream(outcome.Output));
        Assert.NotNull(archive.GetEntry("README.txt"));
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("native")]
    [InlineData("json")]
    public async Task A_snapshot_passes_through_a_pipe(string format)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunWithInputAsync([.. "token\nzebra\n"u8], "produce", topic, "--key-file", "-");

        byte[] archive = (await broker.RunAsync("snapshot", "create", "-", "--topic", topic, "--format", format)).Output;

        Assert.Equal(1, (await broker.RunWithInputAsync(archive[..^1024], "snapshot", "restore", "-", "--prefix", "piped-")).Code);
        Assert.Equal(0, (await broker.RunWithInputAsync(archive, "snapshot", "restore", "-", "--prefix", "piped-")).Code);
        CommandOutcome read = await broker.RunAsync("consume", "piped-" + topic, "--from-beginning", "--max", "1");
        Assert.Contains("zebra", read.Text, StringComparison.Ordinal);
    }
}
