using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace GoQueue.Server.Tests.Access;

[Trait("Speed", "Slow")]
public sealed class ResponseMemoryTests
{
    private const int MiB = 1 << 20;

    private readonly List<HttpContext> aborted = [];

    [Fact]
    public async Task A_tenant_holds_half_of_what_is_left_and_aborts_only_its_own_largest_connection()
    {
        await using TestNode node = await TestNode.StartAsync();
        FakeTimeProvider time = new();
        ResponseMemory memory = new(MemoryBudget.Unlimited, node.Host.Services.GetRequiredService<ShareRejections>(), time)
        {
            Limit = 16 * MiB,
        };
        HttpContext paused = ClientOf("acme");

        Assert.Equal(8, Fill(memory, paused));
        Assert.Equal(4, Fill(memory, ClientOf("beta")));
        Assert.Equal(0, Fill(memory, ClientOf("acme")));
        Assert.Empty(aborted);

        time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(3, Fill(memory, ClientOf("acme")));
        Assert.Equal(Enumerable.Repeat(paused, 5), aborted);
    }

    [Theory]
    [InlineData("GET", "/v1/topics/orders/partitions/0/messages", null)]
    [InlineData("POST", "/v1/groups/g/poll", """{"topic":"orders"}""")]
    public async Task A_large_read_is_rejected_while_the_share_is_full_and_loses_nothing(string method, string path, string? body)
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        await node.PublishAsync("orders", $$"""{"value":"{{new string('x', 100_000)}}"}""");
        ResponseMemory memory = node.Host.Services.GetRequiredService<ResponseMemory>();
        Assert.True(memory.TryHold(ClientOf("default"), memory.Limit, aborted.Add, out IDisposable? hold));

        Assert.Equal("OVERLOADED", (await node.SendAsync(method, path, body)).Code);

        hold!.Dispose();
        System.Text.Json.JsonElement message = (await node.SendAsync(method, path, body)).Json.GetProperty("messages")[0];
        Assert.Equal(1, message.TryGetProperty("attempt", out System.Text.Json.JsonElement attempt) ? attempt.GetInt32() : 1);
    }

    private static DefaultHttpContext ClientOf(string tenant)
    {
        DefaultHttpContext http = new();
        http.Features.Set(new Caller { Tenant = tenant, User = "ann" });
        http.Features.Set(new ClientConnection(ListenerKind.Grpc, null, DateTimeOffset.UnixEpoch, null));
        return http;
    }

    private int Fill(ResponseMemory memory, HttpContext client) =>
        Enumerable.Range(0, 100).TakeWhile(attempt => memory.TryHold(client, MiB, aborted.Add, out _)).Count();
}
