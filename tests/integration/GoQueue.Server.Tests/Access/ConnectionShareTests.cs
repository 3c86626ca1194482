using System.Net;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

public sealed class ConnectionShareTests
{
    [Fact]
    public async Task A_tenant_cannot_take_the_connections_of_the_other_tenants()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0", "http.max-connections=21");
        string loud = await CreateTenantAsync(node, "loud");
        string quiet = await CreateTenantAsync(node, "quiet");
        List<KafkaWire> held = [];
        do
        {
            held.Add(await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!));
        } while (await held[^1].AuthenticateAsync("PLAIN", loud) is not null);

        Assert.Equal(10, held.Count - 1);
        Assert.Equal(HttpStatusCode.TooManyRequests, await ListOnNewConnectionAsync(node, loud));
        Assert.Equal(HttpStatusCode.OK, await ListOnNewConnectionAsync(node, quiet));
        Assert.Contains("its share", (await node.SendAsync(node.AdminKey, "GET", "/health")).Json.GetRawText(), StringComparison.Ordinal);

        held.ForEach(static connection => connection.Dispose());
        await Eventually.TrueAsync(async () => await ListOnNewConnectionAsync(node, loud) == HttpStatusCode.OK, "the share is free");
    }

    private static async Task<string> CreateTenantAsync(SecureNode node, string name)
    {
        await node.SendAsync(node.AdminKey, "POST", "/v1/tenants", $$"""{"name":"{{name}}"}""");
        string key = $$"""{"user":"ada","roles":["admin"],"tenant":"{{name}}"}""";
        return (await node.SendAsync(node.AdminKey, "POST", "/v1/admin/keys", key)).Json.GetProperty("secret").GetString()!;
    }

    private static async Task<HttpStatusCode> ListOnNewConnectionAsync(SecureNode node, string key)
    {
        using HttpClient http = new();
        http.DefaultRequestHeaders.Authorization = new("Bearer", key);
        using HttpResponseMessage response = await http.GetAsync(new Uri($"http://{node.Node.Host.Addresses.Http}/v1/topics"));
        return response.StatusCode;
    }
}
