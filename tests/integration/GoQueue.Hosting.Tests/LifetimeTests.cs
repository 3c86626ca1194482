using GoQueue.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace GoQueue.Hosting.Tests;

public sealed class LifetimeTests : HostTest
{
    [Fact]
    public async Task An_outage_at_startup_or_later_is_logged_and_loses_nothing()
    {
        using Tunnel tunnel = new(Broker.GrpcAddress);
        IHost host = await StartAsync(
            goqueue =>
                goqueue
                    .AddTopic("orders", 1, new() { Visibility = TimeSpan.FromSeconds(2) })
                    .AddHandler<OrderPlaced>("orders", "billing", RecordAsync),
            $"ConnectionStrings:goqueue={tunnel.ConnectionString}",
            "GoQueue:StartupTimeout=0s"
        );
        IMessagePublisher publisher = host.Services.GetRequiredService<IMessagePublisher>();
        await Log.ContainsAsync("cannot connect to the broker");

        for (int outage = 1; outage <= 2; outage++)
        {
            tunnel.Close();
            await HealthIsAsync(host, HealthStatus.Unhealthy);
            Task publishing = Task.WhenAll(
                publisher.PublishAsync("orders", new OrderPlaced(outage)),
                publisher.PublishAsync("orders", new OrderPlaced(-outage), new() { Delay = TimeSpan.FromMilliseconds(1) })
            );
            await Log.ContainsAsync(outage == 1 ? "failed or was lost" : "Consuming in group billing failed and will be retried");

            tunnel.Open();
            await publishing;
            await Eventually.TrueAsync(() => Handled.Distinct().Count() == outage * 2, "the messages are handled");
            await HealthIsAsync(host, HealthStatus.Healthy);
        }

        await Log.ContainsAsync("is restored");
    }

    [Theory]
    [InlineData(ConsumerGroupType.Shared)]
    [InlineData(ConsumerGroupType.Exclusive)]
    [Trait("Speed", "Slow")]
    public async Task A_worker_waits_for_its_topic(ConsumerGroupType type)
    {
        IHost host = await StartAsync(goqueue =>
            goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync, group =>
                group.ConfigureConsumer = consumer => consumer with { Type = type }
            )
        );
        await Log.ContainsAsync("waiting for a topic to be created");
        await HealthIsAsync(host, HealthStatus.Degraded);

        await Broker.Client.Admin.CreateTopicAsync("orders", 1);
        await PublishAsync(host, new OrderPlaced(1));

        await HandledAsync(1);
        Assert.DoesNotContain(Log.Lines, line => line.Contains("restarts"));
        Assert.Equal(
            type == ConsumerGroupType.Exclusive,
            Log.Lines.Any(line => line.Contains("Rebalance in group billing: Assigned orders"))
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_wrong_key_fails_at_startup_without_revealing_it()
    {
        await using TestBroker secured = await TestBroker.StartAsync(
            new() { Settings = new Dictionary<string, string> { ["auth.enabled"] = "true" } }
        );

        GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(() =>
            StartAsync(_ => { }, $"ConnectionStrings:goqueue={secured.GrpcAddress};ApiKey=s3cret")
        );

        Assert.Equal(ErrorCode.Unauthenticated, failure.Code);
        await Log.ContainsAsync("UNAUTHENTICATED");
        Assert.DoesNotContain(Log.Lines, line => line.Contains("s3cret"));
    }

    [Fact]
    public async Task A_rejected_declaration_fails_at_startup_with_its_name()
    {
        GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(() =>
            StartAsync(goqueue => goqueue.AddTopic("orders", 1).AddSchedule("orders", "daily", "at nine", new OrderPlaced(1)))
        );

        Assert.Contains("schedule 'daily'", failure.Message);
    }

    [Fact]
    public async Task A_consumer_that_the_broker_rejects_makes_the_application_unhealthy()
    {
        await StartAsync(goqueue => goqueue.AddTopic("orders", 1).AddGroup("orders", "billing"));

        IHost host = await StartAsync(goqueue =>
            goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync, group => group.KeepKeyOrder = true)
        );

        await Log.ContainsAsync("GROUP_TYPE_MISMATCH");
        await HealthIsAsync(host, HealthStatus.Unhealthy);
    }

    [Theory]
    [InlineData("finishes", 2)]
    [InlineData("group timeout", 1)]
    [InlineData("host timeout", 1)]
    [Trait("Speed", "Slow")]
    public async Task Shutdown_completes_or_releases_the_messages_in_flight(string ending, int next)
    {
        TaskCompletionSource finish = new();
        IHost first = await StartAsync(
            goqueue =>
                goqueue
                    .AddTopic("orders", 1, new() { Visibility = TimeSpan.FromHours(1), MaxAttempts = 1 })
                    .AddHandler<OrderPlaced>("orders", "billing", (order, context, cancel) =>
                        Task.WhenAll(RecordAsync(order, context, cancel), finish.Task)
                    ),
            $"GoQueue:Groups:billing:StopTimeout={(ending == "group timeout" ? "2s" : "1h")}"
        );
        await PublishAsync(first, new OrderPlaced(1));
        await HandledAsync(1);

        Task stopping = first.StopAsync(new CancellationToken(ending == "host timeout"));
        await Log.ContainsAsync("with 1 messages in flight");
        if (ending == "finishes")
        {
            finish.SetResult();
        }

        await stopping;
        IHost second = await StartAsync(goqueue => goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync));
        await PublishAsync(second, new OrderPlaced(2));

        await HandledAsync(4 - next);
        Assert.Equal(next, Handled.Skip(1).Cast<OrderPlaced>().Min(order => order.Id));
        Assert.Equal(next == 1, Log.Lines.Any(line => line.Contains("Shutdown interrupted")));
    }
}
