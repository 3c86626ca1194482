using System.Text;
using System.Text.Json;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Input that is sent again, over the .NET client and a real server.</summary>
[Collection(nameof(SharedBroker))]
public sealed class MessageIdTests(RunningBroker broker)
{
    [Theory]
    [InlineData("a\nb\nc\n", 3, "--message-id", "load-1")]
    [InlineData("id,what\n1,lamp\n2,table\n", 2, "--input", "csv", "--id-column", "ID")]
    [InlineData("{\"value\":1,\"messageId\":\"x\"}\n{\"value\":2,\"messageId\":\"y\"}\n", 2, "--input", "json")]
    public async Task Input_that_is_sent_again_is_stored_once(string input, int count, params string[] options)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "3");
        byte[] bytes = Encoding.UTF8.GetBytes(input);
        string[] command = ["produce", topic, "-o", "json", .. options];

        Assert.Equal(0, Duplicates(await broker.RunWithInputAsync(bytes, command)));
        CommandOutcome again = await broker.RunWithInputAsync(bytes, command);

        Assert.Equal(count, Duplicates(again));
        Assert.Contains($"{count} of them were already stored", again.Error, StringComparison.Ordinal);
        Assert.Equal(count, (await broker.RunAsync("consume", topic)).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public async Task One_message_has_the_id_itself_and_a_bad_one_is_refused()
    {
        string topic = await broker.CreateTopicAsync("--deduplication-window", "24h");
        await broker.RunAsync("produce", topic, "-m", "hello", "--message-id", "order-4711");
        Assert.Contains(
            "\"goqueue-message-id\":\"order-4711\"",
            (await broker.RunAsync("consume", topic, "-o", "json")).Text,
            StringComparison.Ordinal
        );
        CommandOutcome refused = await broker.RunAsync("produce", topic, "-m", "hello", "--message-id", new string('x', 256));
        Assert.Equal(2, refused.Code);
        Assert.Contains("the limit is 255", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_repeat_is_told_in_words()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        string[] command = ["produce", topic, "-m", "hello", "--message-id", "a"];
        Assert.Contains("(partition 0: offset ", (await broker.RunAsync(command)).Error, StringComparison.Ordinal);

        string again = (await broker.RunAsync(command)).Error;

        Assert.Matches(@"^1 message acknowledged in [0-9.]+ s\r?\nit was already stored \(partition 0: offset [0-9]+\)", again);
    }

    private static long Duplicates(CommandOutcome outcome)
    {
        Assert.True(outcome.Code == 0, outcome.Error);
        return JsonDocument.Parse(outcome.Output).RootElement.GetProperty("duplicates").GetInt64();
    }
}
