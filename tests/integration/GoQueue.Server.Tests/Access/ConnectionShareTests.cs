using System.Net;
using System.Net.Sockets;
using System.Text;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Access;

[Trait("Speed", "Slow")]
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

    [Theory]
    [InlineData("/missing")]
    [InlineData("/health")]
    [InlineData("/v1/topics")]
    [InlineData(null)]
    public async Task Connections_that_never_authenticate_cannot_take_the_connections_of_a_tenant(string? path)
    {
        const int Limit = 8;
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0", $"http.max-connections={Limit}");
        string quiet = await CreateTenantAsync(node, "quiet");
        OpenConnections open = node.Node.Host.Services.GetRequiredService<OpenConnections>();
        List<IDisposable> held = [];
        for (int i = 0; i < Limit; i++)
        {
            if (path is null)
            {
                KafkaWire kafka = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!);
                held.Add(kafka);
                Assert.NotNull(await kafka.AskAsync((short)ApiKey.ApiVersions, 0, static _ => { }));
            }
            else
            {
                HttpClient http = new();
                held.Add(http);
                using HttpResponseMessage response = await http.GetAsync(new Uri($"http://{node.Node.Host.Addresses.Http}{path}"));
            }

            await Eventually.TrueAsync(() => open.List().Count <= 1 + ((Limit - 1) / 2), "the oldest connections beyond the share close");
        }

        Assert.Equal(HttpStatusCode.OK, await ListOnNewConnectionAsync(node, quiet));
        held.ForEach(static connection => connection.Dispose());
    }

    [Fact]
    public async Task A_tenant_cannot_take_the_body_memory_of_the_other_tenants()
    {
        const int Half = 1 << 19;
        await using SecureNode node = await SecureNode.StartAsync("http.max-body-bytes=1MiB", "http.body-memory=1MiB");
        string loud = await CreateTenantAsync(node, "loud");
        string quiet = await CreateTenantAsync(node, "quiet");
        using (TcpClient holder = new())
        {
            await holder.ConnectAsync(node.Node.Host.Addresses.Http);
            string head =
                $"POST /v1/topics HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {loud}\r\n"
                + $"content-type: application/json\r\ncontent-length: {Half}\r\n\r\n";
            await holder.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head + new string(' ', Half - 1)));
            await Eventually.TrueAsync(() => node.Node.BodyMemory.HeldBytes == Half, "the incomplete body is held");

            Assert.Equal(HttpStatusCode.TooManyRequests, await CreateTopicAsync(loud, 0));
            Assert.Equal(HttpStatusCode.Created, await CreateTopicAsync(quiet, 0));
            Assert.Contains("share of http.body-memory", await WarningsAsync(node), StringComparison.Ordinal);
        }

        await Eventually.TrueAsync(() => node.Node.BodyMemory.HeldBytes == 0, "the memory is released");
        Assert.Equal(HttpStatusCode.Created, await CreateTopicAsync(loud, Half));

        async Task<HttpStatusCode> CreateTopicAsync(string key, int padding) =>
            (await node.SendAsync(key, "POST", "/v1/topics", """{"name":"t","partitions":1}""" + new string(' ', padding))).Status;
    }

    [Fact]
    public async Task Health_warns_when_a_tenant_reaches_its_share_of_the_long_polls()
    {
        await using SecureNode node = await SecureNode.StartAsync("http.max-long-polls=2");
        Assert.True(node.Node.Polls.TryEnter("loud"));
        Assert.False(node.Node.Polls.TryEnter("loud"));

        Assert.Contains("share of http.max-long-polls", await WarningsAsync(node), StringComparison.Ordinal);
    }

    private static async Task<string> WarningsAsync(SecureNode node) =>
        (await node.SendAsync(null, "GET", "/health")).Json.GetProperty("warnings").GetRawText();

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
