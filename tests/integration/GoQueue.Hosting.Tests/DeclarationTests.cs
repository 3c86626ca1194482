using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace GoQueue.Hosting.Tests;

public sealed class DeclarationTests : HostTest
{
    [Fact]
    public async Task The_last_setting_that_is_removed_from_the_code_is_removed_from_the_group()
    {
        IHost first = await StartAsync(goqueue =>
            goqueue.AddTopic("orders", 1).AddHandler<OrderPlaced>("orders", "billing", RecordAsync, group => group.Filter = "key == 'eu'")
        );
        await first.StopAsync();

        IHost second = await StartAsync(goqueue => goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync));
        await PublishAsync(second, new OrderPlaced(1), new() { Key = "us" });

        await HandledAsync(1);
        await Log.ContainsAsync("changed group billing. Filter: key == 'eu' -> none");
        await HealthIsAsync(second, HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_merge_removes_the_filter_of_an_earlier_version_and_keeps_the_settings_of_the_queue_and_the_operator()
    {
        await Broker.Client.Jobs.CreateQueueAsync("orders", new() { Group = "billing", Partitions = 1 });
        await DeployAsync("Filter=key == 'eu'");
        await DeployAsync("Merge=true", "MaxAttempts=5");
        await Broker.Client.Groups.AlterAsync("billing", new() { Rate = "9/s" });
        await DeployAsync("Merge=true", "MaxAttempts=6");

        ConsumerGroupSettings settings = (await Broker.Client.Groups.DescribeAsync("billing")).Settings!;
        Assert.Equal((null, "9/s", 6), (settings.Filter, settings.Rate, settings.MaxAttempts));
        Assert.Equal((true, 9), (settings.DurableLeases, settings.RetrySchedule.Count));

        async Task DeployAsync(params string[] options)
        {
            IHost host = await StartAsync(
                goqueue => goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync),
                [.. options.Select(static option => $"GoQueue:Groups:billing:{option}")]
            );
            await host.StopAsync();
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_client_logs_only_the_declarations_that_change_a_group()
    {
        IHost host = await StartAsync(_ => { });
        IGoQueueClient client = host.Services.GetRequiredService<IGoQueueClient>();
        await client.Admin.CreateTopicAsync("orders", 1);

        foreach (int? attempts in new int?[] { 5, 5, null })
        {
            await client.Groups.DeclareAsync(
                new("billing")
                {
                    Settings = new() { Topics = ["orders"], MaxAttempts = attempts },
                }
            );
        }

        Assert.Collection(
            Log.Lines.Where(line => line.Contains("changed group billing")),
            line => Assert.Contains("MaxAttempts: none -> 5", line),
            line => Assert.Contains("MaxAttempts: 5 -> none", line)
        );
    }

    [Theory]
    [InlineData(false, HealthStatus.Degraded)]
    [InlineData(true, HealthStatus.Healthy)]
    [Trait("Speed", "Slow")]
    public async Task An_operators_settings_stay_and_an_unexpected_filter_is_reported(bool isManagedElsewhere, HealthStatus health)
    {
        await Broker.Client.Admin.CreateTopicAsync("orders", 1);
        await Broker.Client.Groups.DeclareAsync(
            new("billing")
            {
                Settings = new() { Topics = ["orders"], Filter = "key == 'eu'" },
            }
        );

        IHost host = await StartAsync(
            goqueue => goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync),
            $"GoQueue:Groups:billing:IsManagedElsewhere={isManagedElsewhere}"
        );

        await HealthIsAsync(host, health);
        Assert.Equal("key == 'eu'", (await Broker.Client.Groups.DescribeAsync("billing")).Settings?.Filter);
        Assert.Equal(!isManagedElsewhere, Log.Lines.Any(line => line.Contains("does not declare")));
    }
}
