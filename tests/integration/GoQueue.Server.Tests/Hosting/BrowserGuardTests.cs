using System.Net;
using System.Net.Http.Headers;
using System.Text;
using GoQueue.Server.Configuration;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Hosting;

/// <summary>Sends the requests that a browser sends for a foreign page, and those of ordinary clients, to every HTTP listener.</summary>
public sealed class BrowserGuardTests
{
    private const string Register = "/schemas/subjects/orders-value/versions";
    private const string Schema = """{"schema":"\"int\""}""";

    [Fact]
    public async Task Every_listener_without_authentication_rejects_an_unknown_host_and_names_the_option()
    {
        await using TestNode node = await TestNode.StartAsync(["console.port=0"]);
        IPEndPoint http = node.Host.Addresses.Http;
        string[] urls =
        [
            $"{http}/v1/topics",
            $"{http}/schemas/subjects",
            $"{http}/console/",
            $"{http}/console/v1/topics",
            $"{http}/health",
            $"{node.Host.Addresses.Console}/v1/topics",
            $"{node.Host.Addresses.Metrics}/metrics",
        ];
        foreach (string url in urls)
        {
            (HttpStatusCode status, string body) = await SendAsync(node, "GET", $"http://{url}", null, "Host: other.example:8080");
            Assert.Equal((url, HttpStatusCode.MisdirectedRequest), (url, status));
            Assert.Contains("http.allowed-hosts", body, StringComparison.Ordinal);
        }

        (string code, string message) = await CallGrpcAsync(node, "other.example");
        Assert.Equal("7", code);
        Assert.Contains("http.allowed-hosts", message, StringComparison.Ordinal);
        Assert.Equal("0", (await CallGrpcAsync(node, "localhost")).Code);
    }

    [Fact]
    public async Task Addresses_own_names_and_listed_names_are_served_and_lookalikes_are_not()
    {
        await using TestNode node = await TestNode.StartAsync([
            "http.allowed-hosts=Queue.Example.org:8080, *.nodes.example,bücher.example,my_service",
            "advertise.grpc=grpc.example",
        ]);
        string[] served =
        [
            "127.0.0.1:1",
            "10.1.2.3",
            "[::1]:8080",
            "localhost",
            "LOCALHOST.:80",
            "app.localhost",
            Environment.MachineName,
            "grpc.example",
            "queue.example.org",
            "n1.nodes.example:9090",
            "xn--bcher-kva.example",
            "my_service:8080",
        ];
        string[] rejected =
        [
            "localhost.other.example",
            "127.0.0.1.other.example",
            "notlocalhost",
            "nodes.example",
            "othernodes.example",
            "a.queue.example.org",
            "queue.example.org.other.example",
        ];
        foreach (string host in served.Concat(rejected))
        {
            HttpStatusCode expected = served.Contains(host) ? HttpStatusCode.OK : HttpStatusCode.MisdirectedRequest;
            Assert.Equal((host, expected), (host, (await SendAsync(node, "GET", "/v1/topics", null, $"Host: {host}")).Status));
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_asterisk_allows_every_host_but_no_foreign_origin()
    {
        await using TestNode node = await TestNode.StartAsync(["http.allowed-hosts=*"]);

        Assert.Equal(HttpStatusCode.OK, (await SendAsync(node, "GET", "/v1/topics", null, "Host: other.example")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(node, "POST", Register, Schema, "Origin: http://other.example")).Status);
    }

    [Theory]
    [InlineData("https://queue.example.org")]
    [InlineData("a b")]
    [InlineData("queue.*.org")]
    public void A_value_that_is_not_a_host_name_stops_the_start(string value)
    {
        ConfigurationOutcome outcome = ConfigurationLoader.Load(
            ["--set", $"http.allowed-hosts={value}"],
            new Dictionary<string, string>(StringComparer.Ordinal)
        );

        Assert.Contains("without a scheme", Assert.Single(outcome.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cross_site_requests_change_nothing()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"pay"}""");
        string before = (await node.SendAsync("GET", "/v1/transactions/pay")).Json.GetProperty("state").ToString();
        string[] marks =
        [
            "Origin: https://other.example",
            "Origin: null",
            "Origin: http://127.0.0.1:1",
            "Sec-Fetch-Site: cross-site",
            "Sec-Fetch-Site: same-site",
        ];
        foreach (string mark in marks)
        {
            Assert.Equal((mark, HttpStatusCode.Forbidden), (mark, (await SendAsync(node, "POST", Register, Schema, mark)).Status));
            Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(node, "POST", "/v1/transactions/pay/abort", null, mark)).Status);
        }

        Assert.Equal(0, (await node.SendAsync("GET", "/schemas/subjects")).Json.GetArrayLength());
        Assert.Equal(before, (await node.SendAsync("GET", "/v1/transactions/pay")).Json.GetProperty("state").ToString());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Clients_without_browser_headers_same_origin_pages_and_links_from_other_sites_work()
    {
        await using TestNode node = await TestNode.StartAsync(["http.allowed-hosts=proxy.example"]);
        string[] marks =
        [
            "User-Agent: curl/8.5.0",
            $"Origin: http://{node.Host.Addresses.Http}",
            "Sec-Fetch-Site: same-origin",
            "Origin: http://proxy.example",
        ];
        foreach (string mark in marks)
        {
            Assert.Equal((mark, HttpStatusCode.OK), (mark, (await SendAsync(node, "POST", Register, Schema, mark)).Status));
        }

        Assert.Equal(HttpStatusCode.OK, (await SendAsync(node, "GET", "/docs", null, "Sec-Fetch-Site: cross-site")).Status);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task With_authentication_any_host_is_served_but_open_metrics_and_credentials_that_browsers_add_stay_protected()
    {
        await using SecureNode secure = await SecureNode.StartAsync("auth.open-metrics=true");
        TestNode node = secure.Node;
        string bearer = $"Authorization: Bearer {secure.AdminKey}";
        string basic = $"Authorization: Basic {Convert.ToBase64String(Encoding.ASCII.GetBytes($"key:{secure.AdminKey}"))}";
        string metrics = $"http://{node.Host.Addresses.Metrics}/metrics";

        Assert.Equal(HttpStatusCode.OK, (await SendAsync(node, "GET", "/v1/topics", null, "Host: other.example", bearer)).Status);
        Assert.Equal(HttpStatusCode.MisdirectedRequest, (await SendAsync(node, "GET", metrics, null, "Host: other.example")).Status);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await SendAsync(node, "POST", Register, Schema, "Origin: http://other.example", basic)).Status
        );
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(node, "POST", Register, Schema, "Origin: http://other.example", bearer)).Status);
    }

    /// <summary>A body is sent as text/plain, which needs no preflight.</summary>
    private static async Task<(HttpStatusCode Status, string Body)> SendAsync(
        TestNode node,
        string method,
        string url,
        string? body,
        params string[] headers
    )
    {
        using HttpRequestMessage request = new(new HttpMethod(method), url) { Content = body is null ? null : new StringContent(body) };
        foreach (string[] header in headers.Select(static line => line.Split(": ", 2)))
        {
            Assert.True(request.Headers.TryAddWithoutValidation(header[0], header[1]));
        }

        using HttpResponseMessage response = await node.Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task<(string Code, string Message)> CallGrpcAsync(TestNode node, string host)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, $"http://{node.Host.Addresses.Grpc}/grpc.health.v1.Health/Check")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } },
            Headers = { Host = host },
        };
        request.Headers.TE.ParseAdd("trailers");
        using HttpResponseMessage response = await node.Http.SendAsync(request);
        HttpHeaders status = response.Headers.Contains("grpc-status") ? response.Headers : response.TrailingHeaders;
        string message = status.TryGetValues("grpc-message", out IEnumerable<string>? values) ? values.Single() : string.Empty;
        return (status.GetValues("grpc-status").Single(), message);
    }
}
