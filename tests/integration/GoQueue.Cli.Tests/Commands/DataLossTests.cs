using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Cli.Tests.Running;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

public sealed class DataLossTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Theory]
    [InlineData("lost-0-2.batches", 0, new string[0])]
    [InlineData("00000000000000000000.log", 4096, new[] { "--log" })]
    public async Task Truncated_messages_and_the_log_of_a_lost_topic_are_exported(string file, int padding, string[] options)
    {
        using TempFolder data = new();
        string topic = Guid.NewGuid().ToString("N");
        string partition = Directory.CreateDirectory(Path.Join(data.Path, "partitions", $"{topic}-3")).FullName;
        await File.WriteAllBytesAsync(
            Path.Join(partition, file),
            [.. new byte[padding], .. Batch("a"), .. Batch("b"), .. new byte[padding]]
        );

        string exported = (await broker.RunAsync(["cluster", "export-truncated", data.Path, "--topic", topic, .. options])).Text;

        Assert.Equal(
            ["3 a", "3 b"],
            exported
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line => JsonNode.Parse(line)!)
                .Select(static one => $"{one["partition"]} {one["value"]}")
        );
    }

    private static byte[] Batch(string value)
    {
        using RecordBatchBuilder builder = new();
        Assert.True(builder.TryAppend(new UnixMillis(1), "key"u8, Encoding.UTF8.GetBytes(value), int.MaxValue));
        using SharedBuffer batch = builder.Build();
        return batch.Span.ToArray();
    }
}
