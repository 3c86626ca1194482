using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Server.Api.Aliases;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Aliases;

/// <summary>The REST routes of the original specification.</summary>
public sealed class RouteAliasTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private SecureNode Secure => cluster.Node;

    /// <summary>Sends the request of the access matrix for each target through its alias.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_alias_admits_and_rejects_the_same_callers_as_its_target()
    {
        Assert.Equal(27, RouteAliases.All.Count);
        Secure.Node.Http.DefaultRequestHeaders.Authorization = null; // left by another test
        List<RestRequest> requests = [];
        foreach (RouteAlias alias in RouteAliases.All)
        {
            string method = alias.Input == AliasInput.PollQuery ? "POST" : alias.Method;
            Call call = RestCalls.All.First(call => call.Name == $"{method} {alias.Target}");
            await using Scene scene = await cluster.DefaultScene().WithAsync([.. call.Named(), .. call.Given]);
            RestRequest target = (RestRequest)call.Build(name => scene[name]);
            RestRequest request = Through(alias, target);

            foreach (string key in new[] { cluster.Keys[Roles.NoRole], cluster.BetaAdmin })
            {
                Assert.Equal(
                    (alias.Path, (await target.SendAsync(Secure, key)).Error),
                    (alias.Path, (await request.SendAsync(Secure, key)).Error)
                );
            }

            await request.RunAsync(Secure, Secure.AdminKey);
            requests.Add(request);
        }

        // These run concurrently, because the broker delays its response to repeated authentication failures.
        Reply[] anonymous = await Task.WhenAll(requests.Select(request => request.SendAsync(Secure, null)));
        Assert.All(anonymous, static reply => Assert.Equal(Reply.Unauthenticated, reply.Error));

        await Eventually.TrueAsync(
            () =>
                Array.Exists(Secure.AuditLines(), static line =>
                    line.Contains("DELETE /v1/topics/{topic}/delayed/{partition}/{offset}", StringComparison.Ordinal)
                    && line.Contains("\"ok\"", StringComparison.Ordinal)
                ),
            "the audit log names the target of the cancellation"
        );
    }

    [Fact]
    public async Task A_tenant_publishes_polls_and_settles_through_the_aliases()
    {
        await SendAsync("POST", "/v1/topics", """{"name":"mail","partitions":1}""");
        await SendAsync("POST", "/topics/mail/messages", """{"value":"a"}""");
        await SendAsync("POST", "/topics/mail/messages", """ { "messages":[{"value":"b"},{"value":"c"},{"value":"d"}]}""");

        RestAnswer polled = await SendAsync("GET", "/v1/groups/senders/poll?topics=mail&max=4&waitMs=5000");
        JsonElement[] messages = [.. polled.Json.GetProperty("messages").EnumerateArray()];
        Assert.Equal(["a", "b", "c", "d"], messages.Select(static message => message.GetProperty("value").GetString()));
        Assert.Equal("no-store", polled.Headers["cache-control"]);

        (await SettleAsync("/messages/ack", 0, string.Empty)).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        (await SettleAsync("/v1/groups/other/ack", 0)).IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
        Assert.Equal(HttpStatusCode.OK, (await SettleAsync("/messages/ack?group=senders", 0, string.Empty)).Status);
        Assert.Equal(HttpStatusCode.OK, (await SettleAsync("/messages/reject?group=senders", 1)).Status);
        Assert.Equal(HttpStatusCode.OK, (await SettleAsync("/messages/nack", 2, ""","group":"senders","delayMs":600000""")).Status);
        Assert.Equal(HttpStatusCode.OK, (await SettleAsync("/messages/visibility", 3, ""","group":"senders","visibilityMs":0""")).Status);

        RestAnswer again = await SendAsync("GET", "/v1/groups/senders/poll", """{"topic":"mail","waitMs":5000}""");
        Assert.Equal("d", Assert.Single(again.Json.GetProperty("messages").EnumerateArray()).GetProperty("value").GetString());
        foreach (string wrong in new[] { "max=many", "bogus=1", "topic=mail", "dryRun=true" })
        {
            Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync("GET", $"/v1/groups/senders/poll?topic=mail&{wrong}")).Status);
        }

        Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync("GET", "/v1/groups/senders/poll?topic=mail", "{}")).Status);

        Task<RestAnswer> SendAsync(string method, string path, string? body = null) =>
            Secure.SendAsync(cluster.AcmeAdmin, method, path, body);

        Task<RestAnswer> SettleAsync(string path, int index, string more = ",\"group\":\"senders\"") =>
            SendAsync("POST", path, $$"""{"receipts":["{{messages[index].GetProperty("receipt")}}"]{{more}}}""");
    }

    [Fact]
    public async Task A_group_outside_the_path_and_a_topic_in_the_query_need_their_ACLs()
    {
        string key = await Secure.CreateKeyAsync("worker");
        await Secure.AddRuleAsync("""{"user":"worker","actions":["consume"],"resource":"group","name":"own"}""");
        await Secure.AddRuleAsync("""{"user":"worker","actions":["consume"],"resource":"topic","name":"open"}""");

        (string Method, string Path, string? Body)[] denied =
        [
            ("GET", "/v1/groups/own/poll?topic=closed", null),
            ("GET", "/v1/groups/own/poll?topics=open,closed", null),
            ("POST", "/messages/ack", """{"group":"other","receipts":["x"]}"""),
            ("POST", "/messages/ack?group=other", """{"receipts":["x"]}"""),
            ("POST", "/messages/ack?group=other", """{"group":"own","receipts":["x"]}"""),
        ];
        foreach ((string method, string path, string? body) in denied)
        {
            (await Secure.SendAsync(key, method, path, body)).IsRefused(HttpStatusCode.Forbidden, "PERMISSION_DENIED");
        }

        RestAnswer both = await Secure.SendAsync(key, "POST", "/messages/ack?group=own", """{"group":"other","receipts":["x"]}""");
        both.IsRefused(HttpStatusCode.BadRequest, "INVALID_ARGUMENT");
    }

    [Fact]
    public async Task Metrics_and_schema_counts_contain_only_what_the_caller_may_see()
    {
        foreach (
            (string owner, string topic) in new[]
            {
                (Secure.AdminKey, "shown"),
                (Secure.AdminKey, "denied-one"),
                (cluster.BetaAdmin, "foreign"),
            }
        )
        {
            await Secure.SendAsync(owner, "POST", "/v1/topics", $$"""{"name":"{{topic}}","partitions":1}""");
            await Secure.SendAsync(owner, "POST", $"/topics/{topic}/messages", """{"value":"a"}""");
            await Secure.SendAsync(owner, "POST", $"/schemas/subjects/{topic}/versions", """{"schema":"\"string\""}""");
        }

        string viewer = await Secure.CreateKeyAsync("watcher", "viewer");
        await Secure.AddRuleAsync("""{"user":"watcher","deny":true,"actions":["all"],"resource":"topic","name":"denied-one"}""");
        RestRequest metrics = new("GET", "/v1/admin/metrics");
        string[] labels = ["\"shown\"", "\"denied-one\"", "\"beta/foreign\""];

        string all = (await metrics.SendAsync(Secure, Secure.AdminKey)).Text;
        string some = (await metrics.SendAsync(Secure, viewer)).Text;
        Assert.Equal(labels, labels.Where(label => all.Contains(label, StringComparison.Ordinal)));
        Assert.Equal(labels[..1], labels.Where(label => some.Contains(label, StringComparison.Ordinal)));
        Assert.Equal("PERMISSION_DENIED", (await metrics.SendAsync(Secure, cluster.BetaAdmin)).Error);
        RestAnswer counts = await Secure.SendAsync(cluster.BetaAdmin, "GET", "/schemas/stats");
        Assert.Equal("""{"subjects":1,"versions":1,"schemas":1}""", counts.Json.GetRawText());
    }

    [Fact]
    public async Task A_foreign_page_can_neither_poll_nor_publish()
    {
        const string Poll = "/v1/groups/billing/poll?topic=orders";
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        await node.PublishAsync("orders", """{"value":"a"}""");

        (string Name, string Value)[] marks =
        [
            ("Origin", "http://page.example"),
            ("Sec-Fetch-Site", "cross-site"),
            ("Sec-Fetch-Site", "none"), // a link in a mail program
            ("Referer", "http://page.example/"),
            ("Accept", "image/webp,*/*"),
            ("User-Agent", "Mozilla/5.0"), // a script element over plain HTTP, without a referrer
        ];
        foreach ((string name, string value) in marks)
        {
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, Poll, name, value));
        }

        Assert.Equal(
            HttpStatusCode.Forbidden,
            await StatusAsync(HttpMethod.Post, "/topics/orders/messages", "Origin", "http://page.example")
        );
        Assert.Equal(HttpStatusCode.MethodNotAllowed, await StatusAsync(HttpMethod.Head, Poll, "Accept", "*/*"));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, await StatusAsync(HttpMethod.Get, "/console" + Poll, "Accept", "*/*"));
        Assert.Equal(HttpStatusCode.NotFound, (await node.SendAsync("GET", "/v1/groups/billing")).Status);

        node.Http.DefaultRequestHeaders.Add("User-Agent", "Mozilla/5.0 PowerShell/7.4");
        Assert.Equal(1, (await node.SendAsync("GET", Poll, body: string.Empty)).Json.GetProperty("messages").GetArrayLength());

        async Task<HttpStatusCode> StatusAsync(HttpMethod method, string path, string header, string value)
        {
            using HttpRequestMessage request = new(method, new Uri(path, UriKind.Relative));
            request.Headers.Add(header, value);
            using HttpResponseMessage response = await node.Http.SendAsync(request);
            return response.StatusCode;
        }
    }

    private static RestRequest Through(RouteAlias alias, RestRequest target)
    {
        JsonObject body = JsonNode.Parse(target.Body ?? "{}")!.AsObject();
        string[] path = target.Path.Split('/');
        switch (alias.Input)
        {
            case AliasInput.PollQuery:
                return new RestRequest(
                    "GET",
                    $"{target.Path}?{string.Join('&', body.Select(static field => $"{field.Key}={field.Value}"))}"
                );
            case AliasInput.GroupOutsidePath:
                body["group"] = path[3];
                return target with { Path = alias.Path, Body = body.ToJsonString() };
            case AliasInput.MessageOrBatch:
                return target with { Path = $"/topics/{path[3]}/messages" };
            default:
                return target with { Path = '/' + string.Join('/', path[2..]) };
        }
    }
}
