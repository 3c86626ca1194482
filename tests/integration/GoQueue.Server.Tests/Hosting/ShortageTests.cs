using System.Net;
using System.Text.Json;
using GoQueue.Core;
using GoQueue.Server.Tests.Fakes;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Hosting;

/// <summary>A node that runs out of something refuses as retriable, says so in its health, and goes on when there is some.</summary>
[Trait("Speed", "Slow")]
public sealed class ShortageTests
{
    [Fact]
    public async Task Requests_for_which_there_is_no_memory_are_refused_and_health_tells()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        MemoryBudget memory = node.Host.Services.GetRequiredService<MemoryBudget>();
        memory.GiveBack(-memory.MaxBytes); // whatever else is in use, this is too much
        RestAnswer refused = await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        Assert.Equal((HttpStatusCode.TooManyRequests, "OVERLOADED"), (refused.Status, refused.Code));
        Assert.Contains(
            "memory",
            (await node.SendAsync("GET", "/health")).Json.GetProperty("reasons")[0].GetString(),
            StringComparison.Ordinal
        );
        JsonElement health = (await node.SendAsync("GET", "/v1/admin/health")).Json;
        Assert.False(health.TryGetProperty("healthy", out JsonElement isHealthy) && isHealthy.GetBoolean());
        Assert.Contains("memory", health.GetProperty("problems")[0].GetString(), StringComparison.Ordinal);
        memory.GiveBack(memory.MaxBytes);
        Assert.Equal(0, await node.PublishAsync("orders", """{"value":"a"}"""));
    }

    [Fact]
    public async Task A_request_in_which_the_runtime_runs_out_of_memory_may_be_repeated_and_takes_the_node_out_of_service()
    {
        InMemoryBroker broker = new();
        await using TestNode node = await TestNode.StartAsync(wrap: real =>
            TestNode.WithoutForwarding(real with { Topics = broker, Partitions = broker })
        );
        await node.CreateTopicAsync("orders");
        broker.NextPublishThrows = new OutOfMemoryException();
        RestAnswer refused = await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""");
        Assert.Equal((HttpStatusCode.TooManyRequests, "OVERLOADED"), (refused.Status, refused.Code));
        RestAnswer ready = await node.SendAsync("GET", "/ready");
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "overloaded"), (ready.Status, ready.Json.GetProperty("status").GetString()));
        Assert.Equal(0, await node.PublishAsync("orders", """{"value":"a"}"""));
    }
}
