using System.Text.Json;
using GoQueue.Client;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Declared groups through the CLI and the .NET client.</summary>
[Collection(nameof(SharedBroker))]
public sealed class GroupDeclarationTests(RunningBroker broker)
{
    [Theory]
    [InlineData("key")]
    [InlineData("none")]
    public async Task A_group_is_created_with_the_given_order(string order)
    {
        string topic = await broker.CreateTopicAsync();

        Assert.Matches($"order +{order}", (await broker.RunAsync("group", "create", topic, topic, "--order", order)).Text);
    }

    [Fact]
    public async Task A_group_is_created_altered_and_described()
    {
        string topic = await broker.CreateTopicAsync();
        Assert.Equal(
            0,
            (
                await broker.RunAsync(
                    "group",
                    "create",
                    topic,
                    topic,
                    "--retry-schedule",
                    "5s, 5m,2h",
                    "--max-attempts",
                    "9",
                    "--durable-leases"
                )
            ).Code
        );
        Assert.Equal(0, (await broker.RunAsync("group", "alter", topic, "--visibility", "1m", "--unset", "max-attempts")).Code);

        using JsonDocument group = JsonDocument.Parse((await broker.RunAsync("group", "describe", topic, "-o", "json")).Output);
        Assert.Equal(
            $$"""{"topics":["{{topic}}"],"visibilityMs":60000,"maxAttempts":null,"retryScheduleMs":[5000,300000,7200000],"""
                + """ "deadLetter":null,"deadLetterTopic":null,"durableLeases":true,""".TrimStart()
                + """ "filter":null,"rate":null,"concurrency":null,"keyRate":null,"keyConcurrency":null,"burst":null,"keyBurst":null,""".TrimStart()
                + """ "jobQueue":null,"observer":null}""".TrimStart(),
            JsonSerializer.Serialize(group.RootElement.GetProperty("settings"))
        );
        Assert.Contains("--or-update", (await broker.RunAsync("group", "create", topic, topic)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_merge_keeps_the_settings_of_an_alter()
    {
        string topic = await broker.CreateTopicAsync();
        await broker.RunAsync("group", "create", topic, topic);
        await broker.RunAsync("group", "alter", topic, "--job-queue", "--observer");

        string merged = (await broker.RunAsync("group", "create", topic, topic, "--merge", "--max-attempts", "5")).Text;

        Assert.Matches(@"max attempts +5\s+retry schedule +10s,[^$]+durable leases +yes\s+job queue +yes\s+observer +yes", merged);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Explain_names_the_filter_or_the_limit()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        foreach (string key in (string[])["b", "a", "a"])
        {
            await broker.RunAsync("produce", topic, "--key", key, "-m", key);
        }

        await broker.RunAsync("group", "create", topic, topic, "--filter", "key == 'a'");
        await broker.RunAsync("group", "alter", topic, "--key-rate", "1/hour");
        Assert.Equal(0, (await broker.RunAsync("consume", topic, "--group", topic, "--max", "1")).Code);

        Assert.Contains("filtered", (await broker.RunAsync("message", "explain", topic, "0", "0")).Text, StringComparison.Ordinal);
        Assert.Contains(
            "the key rate limit of 1/h",
            (await broker.RunAsync("message", "explain", topic, "0", "2")).Text,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("separated by commas", "--retry-schedule", "5m 30s")]
    [InlineData("with units", "--retry-schedule", "5,10")]
    [InlineData("7d", "--retry-schedule", "30d")]
    [InlineData("use failed.dlq", "--dead-letter-topic", "failed")]
    [InlineData("does not exist", "--topic", "missing")]
    [InlineData("only to shared groups", "--type=exclusive", "--durable-leases")]
    [InlineData("only to shared groups", "--type=exclusive", "--key-rate=1/s")]
    [InlineData("column 5", "--filter", "key = 'a'")]
    [InlineData("greater than zero", "--rate", "0/s")]
    public async Task An_invalid_declaration_names_the_cause(string cause, string first, string second) =>
        Assert.Contains(
            cause,
            (await broker.RunAsync("group", "create", "invalid", "none-*", first, second)).Error,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_group_starts_at_a_time_and_a_second_declaration_keeps_that_start()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "a", "-m", "b");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        ConsumerGroupDefinition past = new(topic)
        {
            Start = StartPosition.AtTime(DateTimeOffset.UnixEpoch),
            Settings = new() { Topics = [topic] },
        };

        await client.Groups.DeclareAsync(past);
        await client.Groups.DeclareAsync(past with { Name = topic + "-future", Start = StartPosition.AtTime(DateTimeOffset.MaxValue) });

        Assert.Equal(past.Start, (await client.Groups.DeclareAsync(past with { Start = StartPosition.Latest })).Start);
        Assert.Equal(2, (await client.Groups.DescribeAsync(topic)).Positions[0].Lag);
        Assert.Equal(0, (await client.Groups.DescribeAsync(topic + "-future")).Positions[0].Lag);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_saved_purge_plan_applies_only_to_its_target_and_keeps_later_messages()
    {
        string topic = await broker.CreateTopicAsync();
        await broker.RunAsync("group", "create", topic, topic);
        await broker.RunAsync("produce", topic, "--count", "5");
        byte[] plan = (await broker.RunAsync("group", "purge", topic, topic, "--dry-run", "-o", "json")).Output;
        await broker.RunAsync("produce", topic, "-m", "later");

        Assert.Contains(
            "different topic or group",
            (await broker.RunWithInputAsync(plan, "topic", "purge", topic, "--file", "-")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "5 messages",
            (await broker.RunWithInputAsync(plan, "group", "purge", topic, topic, "--file", "-")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains("6 messages", (await broker.RunAsync("topic", "purge", topic)).Error, StringComparison.Ordinal);
        Assert.Empty((await broker.RunAsync("consume", topic)).Text);
    }
}
