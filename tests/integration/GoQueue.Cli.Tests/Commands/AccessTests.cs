using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

public sealed class AccessTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task Keys_and_rules_are_made_explained_and_taken_back()
    {
        CommandOutcome made = await broker.RunAsync("key", "create", "cli-user", "--role", "viewer");
        Assert.Matches("^gqk_[A-Za-z0-9]{12}_[A-Za-z0-9_-]{43}\n$", made.Text);
        string id = made.Text[4..16];
        Assert.Matches($"{id} +cli-user +default +viewer", (await broker.RunAsync("key", "list")).Text);

        Assert.Equal(1, (await broker.RunAsync("acl", "test", "publish", "--user", "cli-user", "--topic", "orders.eu")).Code);
        CommandOutcome added = await broker.RunAsync("acl", "add", "--user", "cli-user", "--allow", "publish", "--topic", "orders.*");
        string rule = added.Text.Split('\n')[1].Split(' ')[0];
        CommandOutcome test = await broker.RunAsync("acl", "test", "publish", "--user", "cli-user", "--topic", "orders.eu");
        Assert.Equal((0, $"allowed: ACL {rule}: user cli-user may publish topic orders.*\n"), (test.Code, test.Text));

        Assert.Equal(0, (await broker.RunAsync("acl", "remove", rule)).Code);
        Assert.Equal(0, (await broker.RunAsync("key", "revoke", id)).Code);
        Assert.Contains($"key {id} does not exist", (await broker.RunAsync("key", "revoke", id)).Error, StringComparison.Ordinal);
        Assert.Equal(2, (await broker.RunAsync("acl", "add", "--user", "x", "--allow", "publish")).Code);
    }
}
