using System.Net;
using System.Text;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Hosting;

/// <summary>What the web console may do is held by the node, whatever a page sends.</summary>
public sealed class ConsoleTests
{
    [Fact]
    public async Task A_console_that_may_only_look_changes_nothing_on_its_listener_nor_below_its_address()
    {
        await using TestNode node = await TestNode.StartAsync(["console.port=0"]);
        await node.CreateTopicAsync("kept");
        string own = $"http://{node.Host.Addresses.Console}";
        string beside = $"http://{node.Host.Addresses.Http}/console";

        foreach (string console in new[] { own, $"{own}/console", beside })
        {
            Assert.Equal(HttpStatusCode.OK, await AskAsync(node, HttpMethod.Get, $"{console}/v1/topics/kept"));
            Assert.Equal(HttpStatusCode.Forbidden, await AskAsync(node, HttpMethod.Delete, $"{console}/v1/topics/kept"));
            Assert.Equal(
                HttpStatusCode.Forbidden,
                await AskAsync(node, HttpMethod.Post, $"{console}/v1/topics/kept/publish", """{"value":"x"}""")
            );
            Assert.Equal(HttpStatusCode.OK, await AskAsync(node, HttpMethod.Post, $"{console}/v1/admin/reassignments/plan", "{}"));
        }

        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("POST", "/v1/topics/kept/publish", """{"value":"x"}""")).Status);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Changes_need_their_media_type_and_a_host_that_is_known()
    {
        await using TestNode node = await TestNode.StartAsync([
            "console.port=0",
            "console.mode=write",
            "console.hosts=console.example.org",
        ]);
        await node.CreateTopicAsync("t");
        string own = $"http://{node.Host.Addresses.Console}/v1/topics/t";
        Assert.Equal(
            HttpStatusCode.UnsupportedMediaType,
            await AskAsync(node, HttpMethod.Post, $"{own}/publish", """{"value":"x"}""", type: "text/plain")
        );
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, await AskAsync(node, HttpMethod.Delete, own));
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await AskAsync(node, HttpMethod.Get, own, host: "elsewhere.example"));
        Assert.Equal(HttpStatusCode.OK, await AskAsync(node, HttpMethod.Get, own, host: "console.example.org"));
        Assert.Equal(HttpStatusCode.OK, await AskAsync(node, HttpMethod.Get, own, host: "localhost:8080"));
        Assert.Equal(HttpStatusCode.OK, await AskAsync(node, HttpMethod.Post, $"{own}/publish", """{"value":"x"}"""));
    }

    [Fact]
    public async Task Its_pages_are_found_by_relative_addresses_and_run_nothing_else()
    {
        await using TestNode node = await TestNode.StartAsync();
        using HttpClient http = new(new HttpClientHandler { AllowAutoRedirect = false, CheckCertificateRevocationList = true })
        {
            BaseAddress = node.Http.BaseAddress,
        };
        using HttpResponseMessage moved = await http.GetAsync(new Uri("/console", UriKind.Relative));
        Assert.Equal((HttpStatusCode.Found, "console/"), (moved.StatusCode, moved.Headers.Location?.OriginalString));
        using HttpResponseMessage page = await http.GetAsync(new Uri("/console/", UriKind.Relative));
        Assert.Equal((HttpStatusCode.OK, "text/html"), (page.StatusCode, page.Content.Headers.ContentType?.MediaType));
        Assert.StartsWith(
            "default-src 'none'; script-src 'self';",
            page.Headers.GetValues("content-security-policy").Single(),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("src=\"/", await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using HttpResponseMessage missing = await http.GetAsync(new Uri("/console/assets/none.js", UriKind.Relative));
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
    }

    /// <summary>No header allows it, so browsers keep the answers from the page, and send nothing that they ask about first.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_page_of_another_site_may_read_nothing()
    {
        await using TestNode node = await TestNode.StartAsync(["console.port=0"]);
        await node.CreateTopicAsync("kept");
        foreach (
            string address in new[]
            {
                $"{node.Host.Addresses.Http}/v1/topics",
                $"{node.Host.Addresses.Http}/schemas/subjects",
                $"{node.Host.Addresses.Http}/console/",
                $"{node.Host.Addresses.Console}/v1/topics",
                $"{node.Host.Addresses.Metrics}/metrics",
            }
        )
        {
            foreach (HttpMethod method in new[] { HttpMethod.Get, HttpMethod.Post, HttpMethod.Options })
            {
                using HttpRequestMessage request = new(method, new Uri($"http://{address}"));
                request.Headers.Add("Origin", "https://elsewhere.example");
                request.Headers.Add("Access-Control-Request-Method", "POST");
                request.Headers.Add("Access-Control-Request-Headers", "content-type");
                using HttpResponseMessage answer = await node.Http.SendAsync(request);
                Assert.Equal(method == HttpMethod.Get, answer.IsSuccessStatusCode);
                Assert.DoesNotContain(answer.Headers, static header =>
                    header.Key.StartsWith("Access-Control-", StringComparison.OrdinalIgnoreCase)
                );
            }
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Switched_off_there_is_none()
    {
        await using TestNode node = await TestNode.StartAsync(["console.mode=off"]);
        Assert.Equal(HttpStatusCode.NotFound, await AskAsync(node, HttpMethod.Get, $"http://{node.Host.Addresses.Http}/console/"));
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("GET", "/v1/topics")).Status);
    }

    private static async Task<HttpStatusCode> AskAsync(
        TestNode node,
        HttpMethod method,
        string address,
        string? body = null,
        string type = "application/json",
        string? host = null
    )
    {
        using HttpRequestMessage request = new(method, new Uri(address));
        request.Headers.Host = host;
        if (body is not null)
        {
            request.Content = new StringContent(body, Encoding.UTF8, type);
        }

        using HttpResponseMessage answer = await node.Http.SendAsync(request);
        return answer.StatusCode;
    }
}
