using System.Diagnostics;
using System.Net.Http.Json;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.EntityFrameworkCore;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Shop.Api;

namespace GoQueue.Hosting.Tests;

/// <summary>The outbox on SQLite. The outbox acceptance test adds PostgreSQL, crashes and several instances.</summary>
public sealed class OutboxTests : HostTest
{
    private string Database => $"Data Source={Folder.Path}/shop.db;Pooling=false";

    [Fact]
    public async Task A_web_application_publishes_to_the_test_broker()
    {
        await using WebApplicationFactory<ShopDb> factory = new();
        WebApplicationFactory<ShopDb> shop = factory
            .WithWebHostBuilder(Broker.ConfigureWebHost)
            .WithWebHostBuilder(web => web.UseSetting("ConnectionStrings:shop", Database));
        using HttpClient http = shop.CreateClient();

        using HttpResponseMessage response = await http.PostAsJsonAsync("/orders", new { customer = "ann", amount = 12 });

        response.EnsureSuccessStatusCode();
        await StartAsync(goqueue => goqueue.AddHandler<Shop.Messages.OrderPlaced>("shop-orders", "billing", RecordAsync));
        await HandledAsync(1);
        Assert.Equal("ann", Assert.IsType<Shop.Messages.OrderPlaced>(Assert.Single(Handled)).Customer);

        // The factory and the application both stop the host, and the factory does not wait for the application's call.
        BackgroundService[] services = [.. shop.Services.GetServices<IHostedService>().OfType<BackgroundService>()];
        await shop.DisposeAsync();
        await Task.WhenAll(services.Select(static service => service.ExecuteTask!))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_rejected_message_blocks_only_its_key_until_the_cause_is_fixed()
    {
        IHost host = await StartOutboxAsync();
        await using ShopDb db = await host.Services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
        db.AddOutboxMessage("orders", new { id = 1, padding = new string('x', 5000) }, new() { Key = "ann" });
        db.AddOutboxMessage("orders", new OrderPlaced(2), new() { Key = "ann" });
        db.AddOutboxMessage("orders", new OrderPlaced(3), new() { Key = "ann" });
        db.AddOutboxMessage("orders", new OrderPlaced(4), new() { Key = "bob" });
        await db.SaveChangesAsync();

        await HandledAsync(1);
        await Log.ContainsAsync("MESSAGE_TOO_LARGE");
        await HealthIsAsync(host, HealthStatus.Degraded);
        await Broker.Client.Admin.AlterTopicAsync("orders", new TopicConfiguration { MaxMessageBytes = 10_000 });

        await HandledAsync(4);
        Assert.Equal([4, 1, 2, 3], Handled.Cast<OrderPlaced>().Select(order => order.Id));
        await Eventually.TrueAsync(async () => !await db.Set<OutboxMessage>().AnyAsync(), "the outbox is empty");
        await host.StopAsync();
    }

    [Fact]
    public async Task A_message_keeps_its_options_and_trace_context()
    {
        IHost host = await StartOutboxAsync();
        await using ShopDb db = await host.Services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
        using Activity request = new Activity("request").Start();
        DateTimeOffset due = new(DateTime.UtcNow.Date.AddDays(2));

        string id = db.AddOutboxMessage(
            "orders",
            new OrderCancelled(1),
            new()
            {
                Key = "ann",
                DeliverAt = due,
                Priority = PriorityLane.High,
                FairnessKey = "acme",
            }
        );
        await db.SaveChangesAsync();

        await Eventually.TrueAsync(async () => await Broker.Client.Delayed.CountAsync("orders") == 1, "the message is pending");
        WaitingMessage message = Assert.Single(await Broker.Client.Delayed.ListAsync("orders"));
        Assert.Equal(("ann", due, PriorityLane.High), (message.KeyText, message.DeliverAt, message.Priority));
        Assert.Superset(
            new HashSet<string> { id, request.Id!, "acme", "order.cancelled" },
            message.Headers.Select(header => System.Text.Encoding.UTF8.GetString(header.Value.Span)).ToHashSet()
        );
        await host.StopAsync();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_message_that_violates_the_schema_does_not_block_the_other_keys_of_its_batch()
    {
        IHost host = await StartOutboxAsync();
        SchemaDescription schema = await Broker.Client.Schemas.RegisterAsync("orders-value", SchemaType.Json, """{"type":"object"}""");
        await Broker.Client.Admin.AlterTopicAsync("orders", new TopicConfiguration { SchemaValidation = TopicSchemaValidation.Enforce });
        await using ShopDb db = await host.Services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
        db.AddOutboxMessage("orders", new OrderPlaced(1), new() { Key = "ann" });
        Dictionary<string, string> headers = new() { ["schema-id"] = $"{schema.Id}" };
        db.AddOutboxMessage("orders", new OrderPlaced(2), new() { Key = "bob", Headers = headers });
        await db.SaveChangesAsync();

        await HandledAsync(1);
        await Log.ContainsAsync("SCHEMA_MISMATCH");
        Assert.Equal(2, Assert.IsType<OrderPlaced>(Assert.Single(Handled)).Id);
        await host.StopAsync();
    }

    private async Task<IHost> StartOutboxAsync()
    {
        await using ShopDb db = new(new DbContextOptionsBuilder<ShopDb>().UseSqlite(Database).Options);
        await db.Database.EnsureCreatedAsync();
        return await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1, new() { MaxMessageBytes = 2048 })
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
                .AddOutbox<ShopDb>(outbox => (outbox.BatchSize, outbox.RetryBackoff) = (2, TimeSpan.FromMilliseconds(100)))
                .Services.AddPooledDbContextFactory<ShopDb>(options => options.UseSqlite(Database))
        );
    }
}
