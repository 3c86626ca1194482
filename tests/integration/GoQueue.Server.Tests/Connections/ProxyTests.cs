using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Connections;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Connections;

/// <summary>The test process acts as the proxy. tests/acceptance/proxies runs real ones.</summary>
public sealed class ProxyTests
{
    private const string Line = "PROXY TCP4 192.0.2.7 192.0.2.1 4711 443\r\n";
    private const string Binary = "\r\n\r\n\0\r\nQUIT\n";

    [Theory]
    [InlineData("127.0.0.1, 10.0.0.0/8", true)]
    [InlineData("10.0.0.0/8", false)]
    [InlineData("none", false)]
    public async Task Each_request_of_a_trusted_proxy_is_audited_with_its_own_client(string trusted, bool isTrusted)
    {
        await using SecureNode node = await SecureNode.StartAsync($"proxy.trusted={trusted}");
        (string Header, string Client)[] requests =
        [
            ("192.0.2.1", "192.0.2.1"),
            ("127.0.0.1, 192.0.2.2", "192.0.2.2"),
            ("192.0.2.9, 192.0.2.3, 10.1.1.1", "192.0.2.3"),
            ("192.0.2.9,\", 192.0.2.4", "192.0.2.4"),
            ("[2001:db8::1]:4711", "2001:db8::1"),
            ("192.0.2.9, unknown", "127.0.0.1"),
            (string.Empty, "127.0.0.1"),
        ];
        foreach ((string header, _) in requests)
        {
            ForwardFor(node.Node, header);
            await node.SendAsync(node.AdminKey, "DELETE", "/v1/topics/orders");
        }

        Assert.Equal(requests.Select(one => isTrusted ? one.Client : "127.0.0.1"), await AuditedAsync(node, requests.Length));
    }

    [Fact]
    public async Task An_ACL_applies_to_the_forwarded_address_on_a_shared_connection()
    {
        await using SecureNode node = await SecureNode.StartAsync("proxy.trusted=127.0.0.1");
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await node.AddRuleAsync(
            """{"user":"ada","actions":["publish"],"kafkaOperation":"Write","resource":"topic","name":"orders","host":"192.0.2.1"}"""
        );
        string key = await node.CreateKeyAsync("ada");

        foreach (string client in (string[])["192.0.2.1", "192.0.2.2", "192.0.2.1"])
        {
            ForwardFor(node.Node, client);
            RestAnswer response = await node.SendAsync(key, "POST", "/v1/topics/orders/publish", """{"value":"a"}""");
            Assert.Equal(client == "192.0.2.1", response.Status < HttpStatusCode.BadRequest);
        }
    }

    [Fact]
    public async Task The_connection_limit_applies_to_each_client_and_not_to_the_proxy()
    {
        await using TestNode node = await TestNode.StartAsync(["proxy.trusted=127.0.0.1", "http.max-connections-per-address=1"]);
        OpenConnections open = node.Host.Services.GetRequiredService<OpenConnections>();
        using TcpClient slow = await SendAsync(
            node,
            "POST /v1/topics HTTP/1.0\r\nX-Forwarded-For: 192.0.2.1\r\nContent-Type: application/json\r\nContent-Length: 99999\r\n\r\n"
                + new string(' ', 50_000)
        );
        await Eventually.TrueAsync(() => open.List().Any(static one => one.Requests > 0), "the request has started");

        ForwardFor(node, "192.0.2.2");
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("GET", "/v1/topics")).Status);
        ForwardFor(node, "192.0.2.1");
        Assert.Equal(HttpStatusCode.TooManyRequests, (await node.SendAsync("GET", "/v1/topics")).Status);
        slow.Close();
        await Eventually.TrueAsync(async () => (await node.SendAsync("GET", "/v1/topics")).Status == HttpStatusCode.OK, "the slot is free");
    }

    [Theory]
    [InlineData("127.0.0.1", "", Line, "192.0.2.7")]
    [InlineData("10.0.0.1", Line, "", "127.0.0.1")]
    public async Task Exactly_the_trusted_proxies_send_a_PROXY_header(string trusted, string rejected, string accepted, string client)
    {
        await using SecureNode node = await SecureNode.StartAsync($"proxy.trusted={trusted}", "proxy.protocol=http");
        string request = $"DELETE /v1/topics/a HTTP/1.0\r\nAuthorization: Bearer {node.AdminKey}\r\nX-Forwarded-For: 192.0.2.9\r\n\r\n";

        foreach (string header in (string[])[rejected, accepted])
        {
            using TcpClient connection = await SendAsync(node.Node, header + request);
            await connection
                .GetStream()
                .CopyToAsync(Stream.Null)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        Assert.Equal([client], await AuditedAsync(node, 1));
    }

    [Theory]
    [InlineData("health")]
    [InlineData("ready")]
    public async Task Probes_on_the_metrics_port_need_no_PROXY_header_and_no_credential(string probe)
    {
        await using SecureNode node = await SecureNode.StartAsync("proxy.trusted=127.0.0.1", "proxy.protocol=http");
        using HttpClient kubelet = new();

        using HttpResponseMessage response = await kubelet.GetAsync(new Uri($"http://{node.Node.Host.Addresses.Metrics}/{probe}"));

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Theory]
    [InlineData(Line, "", "192.0.2.7:4711")]
    [InlineData("PROXY TCP6 2001:db8::1 ::1 1 2\r\n", "", "[2001:db8::1]:1")]
    [InlineData("PROXY UNKNOWN\r\n", "", null)]
    [InlineData(Binary, "2111000FC0000207C0000201126701BB040000", "192.0.2.7:4711")]
    [InlineData(Binary, "2121002420010DB80000000000000000000000010000000000000000000000000000000100010002", "[2001:db8::1]:1")]
    [InlineData(Binary, "20000000", null)]
    public void A_header_is_parsed_when_its_last_byte_arrives(string text, string hex, string? client)
    {
        byte[] header = [.. Encoding.ASCII.GetBytes(text), .. Convert.FromHexString(hex)];

        Assert.All(Enumerable.Range(0, header.Length), length => Assert.Null(ProxyHeader.Parse(new(header, 0, length))));
        ProxyHeader? parsed = ProxyHeader.Parse(new ReadOnlySequence<byte>([.. header, 1, 2]));
        Assert.Equal((header.Length, client), (parsed?.Length, parsed?.Client?.ToString()));
    }

    [Theory]
    [InlineData("PROXY ")]
    [InlineData("PROXY TCP4 host 192.0.2.1 1 2\r\n")]
    [InlineData("PROXY TCP4 192.0.2.7 192.0.2.1 65536 2\r\n")]
    [InlineData(Binary + "!!\0\0")]
    [InlineData(Binary)]
    public void A_malformed_header_is_rejected(string start) =>
        Assert.Throws<InvalidDataException>(() => ProxyHeader.Parse(new(Encoding.ASCII.GetBytes(start.PadRight(200, 'x')))));

    [Fact]
    public void A_remote_proxy_cannot_report_a_loopback_client() =>
        Assert.Equal("10.0.0.1", TrustedProxies.ClientOf(IPAddress.Parse("10.0.0.1"), IPAddress.Parse("::ffff:127.0.0.2")).ToString());

    [Theory]
    [InlineData("proxy.trusted=proxy.example")]
    [InlineData("proxy.trusted=10.1")]
    [InlineData("proxy.trusted=10.0.0.0/33")]
    [InlineData("proxy.protocol=kafka")]
    public void An_unusable_option_is_rejected(string setting) =>
        Assert.Single(ConfigurationLoader.Load(["--set", setting], new Dictionary<string, string>()).Problems);

    private static void ForwardFor(TestNode node, string addresses)
    {
        node.Http.DefaultRequestHeaders.Remove("X-Forwarded-For");
        node.Http.DefaultRequestHeaders.TryAddWithoutValidation("X-Forwarded-For", addresses);
    }

    private static async Task<TcpClient> SendAsync(TestNode node, string text)
    {
        TcpClient connection = new();
        await connection.ConnectAsync(node.Host.Addresses.Http);
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text));
        return connection;
    }

    private static async Task<IEnumerable<string>> AuditedAsync(SecureNode node, int count)
    {
        await Eventually.TrueAsync(() => node.AuditLines().Count(static line => line.EndsWith('}')) >= count, "the log is written");
        return node.AuditLines().Select(static line => $"{JsonNode.Parse(line)!["address"]}");
    }
}
