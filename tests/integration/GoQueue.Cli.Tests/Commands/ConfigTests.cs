using System.Text.Json;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

public sealed class ConfigTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task A_setting_is_set_explained_and_taken_back()
    {
        CommandOutcome set = await broker.RunAsync("config", "set", "maintenance.scrub-interval=8d", "replication.max-lag=11s");
        Assert.Equal((0, string.Empty), (set.Code, set.Text));
        Assert.Contains("maintenance.scrub-interval is now 8d", set.Error, StringComparison.Ordinal);
        Assert.Equal("8d\n", (await broker.RunAsync("config", "get", "maintenance.scrub-interval")).Text);

        CommandOutcome own = await broker.RunAsync("config", "set", "maintenance.scrub-interval=9d", "--node", "node-1");
        Assert.True(own.Code == 0, own.Error);
        string explained = (await broker.RunAsync("config", "describe", "maintenance.scrub-interval")).Text;
        Assert.Matches(
            @"node-1 +node +9d +- +effective\n *node-1 +cluster +8d +- +overridden\n *node-1 +default +7d +- +overridden",
            explained
        );
        Assert.Matches(
            @"maintenance\.scrub-interval +9d +node +dynamic +all\n",
            (await broker.RunAsync("config", "describe", "--changed")).Text
        );

        Assert.Equal(0, (await broker.RunAsync("config", "unset", "maintenance.scrub-interval", "--node", "node-1")).Code);
        Assert.Equal(0, (await broker.RunAsync("config", "unset", "maintenance.scrub-interval", "replication.max-lag")).Code);
        JsonElement now = JsonDocument
            .Parse((await broker.RunAsync("config", "describe", "maintenance.scrub-interval", "-o", "json")).Output)
            .RootElement;
        Assert.Equal("default", now[0].GetProperty("settings")[0].GetProperty("source").GetString());
    }

    [Fact]
    public async Task Mistakes_say_what_to_do()
    {
        Assert.Equal(2, (await broker.RunAsync("config", "set", "log-level")).Code);
        CommandOutcome restart = await broker.RunAsync("config", "set", "http-port=1");
        Assert.Equal(1, restart.Code);
        Assert.Contains("requires a restart", restart.Error, StringComparison.Ordinal);
        CommandOutcome elsewhere = await broker.RunAsync("config", "get", "log-level", "--node", "n9");
        Assert.Contains("the cluster has no node n9; its nodes are node-1", elsewhere.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_topic_has_the_same_verbs()
    {
        string topic = await broker.CreateTopicAsync();

        Assert.Equal(0, (await broker.RunAsync("config", "set", "retentionMs=3d", "--topic", topic)).Code);

        Assert.Equal("259200000\n", (await broker.RunAsync("config", "get", "retentionMs", "--topic", topic)).Text);
        Assert.Equal(0, (await broker.RunAsync("config", "unset", "retentionMs", "--topic", topic)).Code);
        Assert.Equal("604800000\n", (await broker.RunAsync("config", "get", "retentionMs", "--topic", topic)).Text);
        Assert.Contains(
            "no setting 'colour'",
            (await broker.RunAsync("config", "unset", "colour", "--topic", topic)).Error,
            StringComparison.Ordinal
        );
        Assert.Contains("cleanupPolicy", (await broker.RunAsync("config", "describe", "--topic", topic)).Text, StringComparison.Ordinal);
    }
}
