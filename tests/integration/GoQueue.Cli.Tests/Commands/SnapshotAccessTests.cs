using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>A restore keeps dead-letter topics and queues unreadable for the users who are denied their sources.</summary>
public sealed class SnapshotAccessTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Theory]
    [InlineData("first", "")]
    [InlineData("second", "old-")]
    [Trait("Speed", "Slow")]
    public async Task A_dead_letter_topic_keeps_its_sources(string name, string prefix)
    {
        using TempFolder folder = new();
        string snapshot = Path.Combine(folder.Path, "snapshot");
        (string source, string deadLetters) = ($"{name}-salaries", $"{name}.dlq");
        await RunAsync("topic", "create", source);
        await RunAsync("topic", "create", deadLetters);
        await RunAsync("group", "create", name, "--topic", source, "--dead-letter-topic", deadLetters);
        await RunAsync("snapshot", "create", snapshot, "--topic", deadLetters, "--format", "json");
        await RunAsync("group", "delete", name);
        await RunAsync("topic", "delete", deadLetters, "--now");

        await RunAsync(["snapshot", "restore", snapshot, .. prefix.Length == 0 ? [] : new[] { "--prefix", prefix }]);
        await RunAsync("acl", "add", "--user", "eve", "--deny", "consume", "--topic", source);

        Assert.Equal((true, false), (await MayReadAsync("ann"), await MayReadAsync("eve")));

        async Task<bool> MayReadAsync(string user) =>
            (await broker.RunAsync("acl", "test", "consume", "--user", user, "--role", "consumer", "--topic", prefix + deadLetters)).Code
            == 0;
    }

    [Theory]
    [InlineData("json")]
    [InlineData("native")]
    [InlineData("backup")]
    [Trait("Speed", "Slow")]
    public async Task A_subscribed_queue_inherits_the_same_denials_in_a_new_cluster(string format)
    {
        using TempFolder folder = new();
        using HttpClient http = new();
        RunningBroker[] both = [new(), new()];
        Array.ForEach(both, one => one.Settings["backup.locations"] = $"file://{folder.Path}");
        await Task.WhenAll(both.Select(static async one => await one.InitializeAsync()));
        try
        {
            const string Subscribe = "Subscribe&TopicArn=arn:aws:sns:r:0:pay&Protocol=sqs&Endpoint=arn:aws:sqs:r:0:payroll";
            foreach (string action in (string[])["CreateQueue&QueueName=payroll", "CreateTopic&Name=pay", Subscribe])
            {
                await http.GetStringAsync(new Uri($"http://{both[0].Sqs}/?Action={action}"));
            }

            await RunAsync(both[0], "acl", "add", "--user", "eve", "--deny", "all", "--topic", "pay.sns");
            string[] create =
                format == "backup"
                    ? ["backup", "create", $"file://{folder.Path}/copy"]
                    : ["snapshot", "create", folder.Path, "--format", format];
            await RunAsync(both[0], create);

            await RunAsync(
                both[1],
                format == "backup" ? ["backup", "restore", "--from", create[^1]] : ["snapshot", "restore", folder.Path]
            );
            await RunAsync(both[1], "acl", "add", "--user", "later", "--deny", "consume", "--topic", "pay.sns");

            Assert.DoesNotContain("payroll", (await both[1].RunAsync("acl", "list")).Text, StringComparison.Ordinal);
            Assert.Equal((true, false, false), (await MayReadAsync("ann"), await MayReadAsync("eve"), await MayReadAsync("later")));
        }
        finally
        {
            await Task.WhenAll(both.Select(static async one => await one.DisposeAsync()));
        }

        async Task<bool> MayReadAsync(string user) =>
            (await both[1].RunAsync("acl", "test", "consume", "--user", user, "--role", "consumer", "--topic", "payroll")).Code == 0;
    }

    private Task RunAsync(params string[] arguments) => RunAsync(broker, arguments);

    private static async Task RunAsync(RunningBroker broker, params string[] arguments)
    {
        CommandOutcome outcome = await broker.RunAsync(arguments);
        Assert.True(outcome.Code == 0, outcome.Error);
    }
}
