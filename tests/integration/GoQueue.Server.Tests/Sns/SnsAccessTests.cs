using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Sqs;
using GoQueue.Testing;
using static GoQueue.Server.Tests.Sns.SnsClient;

namespace GoQueue.Server.Tests.Sns;

/// <summary>What a subscription changes about access. The access matrix covers the permissions of each operation.</summary>
public sealed class SnsAccessTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private SnsClient Admin => ClientOf(cluster.Keys[Roles.Admin]);

    private SnsClient Consumer => ClientOf(cluster.Keys[Roles.Consumer]);

    [Fact]
    public async Task A_later_deny_ACL_on_a_topic_protects_every_queue_that_can_have_its_messages()
    {
        string topic = await Admin.CreateAsync("secret");
        string former = await Admin.SubscribeAsync(topic, "former");
        await Admin.SubscribeAsync(topic, "recreated", RedriveTo("later"));
        await Admin.CallAsync("Unsubscribe", ("SubscriptionArn", former));
        await Admin.Sqs.CallAsync("DeleteQueue", new { QueueUrl = "recreated" });
        await cluster.AsAdminAsync("DELETE", $"/v1/topics/{await Admin.Sqs.CreateAsync("recreated")}?now=true");
        string[] queues = ["former", await Admin.Sqs.CreateAsync("recreated"), await Admin.Sqs.CreateAsync("later")];
        Assert.Empty(await Consumer.Sqs.ReceiveAsync("later", wait: 0));

        await AddAclAsync("default-consumer", "all", "secret.sns", isDenied: true);

        foreach (string queue in queues)
        {
            Assert.Equal("AccessDenied", (await Consumer.Sqs.TryAsync("ReceiveMessage", new { QueueUrl = queue })).Error);
        }

        Assert.DoesNotContain("secret", (await Consumer.CallAsync("ListTopics")).Text, StringComparison.Ordinal);
        Reply groups = await new RestRequest("GET", "/v1/groups").SendAsync(cluster.Node, cluster.Keys[Roles.Consumer]);
        Assert.DoesNotContain("secret", groups.Text, StringComparison.Ordinal);
        await Admin.CallAsync("DeleteTopic", ("TopicArn", ArnOf(topic)));
        Assert.Equal("AccessDenied", (await Consumer.Sqs.TryAsync("ReceiveMessage", new { QueueUrl = "later" })).Error);
    }

    [Fact]
    public async Task An_admin_ends_an_inherited_deny_ACL_after_the_subscription_is_gone()
    {
        string subscription = await Admin.SubscribeAsync(await Admin.CreateAsync("salaries"), "mistaken");
        await Admin.SubscribeAsync("salaries", "payroll");
        await AddAclAsync("default-consumer", "all", "salaries.sns", isDenied: true);
        RestRequest removal = new("POST", "/v1/admin/acls/remove-source", """{"topic":"mistaken","source":"salaries.sns"}""");
        Assert.Contains("still sends", (await removal.SendAsync(cluster.Node, cluster.Keys[Roles.Admin])).Text, StringComparison.Ordinal);
        await Admin.CallAsync("Unsubscribe", ("SubscriptionArn", subscription));
        Assert.Equal("AccessDenied", await ReceiveAsync("mistaken"));

        Assert.Null((await removal.SendAsync(cluster.Node, cluster.Keys[Roles.Admin])).Error);

        await Admin.SubscribeAsync("salaries", "another");
        Assert.Equal((null, "AccessDenied"), (await ReceiveAsync("mistaken"), await ReceiveAsync("payroll")));
        Assert.Equal("PRECONDITION_FAILED", (await removal.SendAsync(cluster.Node, cluster.Keys[Roles.Admin])).Error);

        async Task<string?> ReceiveAsync(string queue) => (await Consumer.Sqs.TryAsync("ReceiveMessage", new { QueueUrl = queue })).Error;
    }

    [Fact]
    public async Task A_subscriber_must_be_allowed_to_read_the_topic_and_to_write_both_queues()
    {
        SnsClient user = ClientOf(cluster.Keys[Roles.NoRole]);
        string name = (string)(await user.Sqs.CallAsync("GetCallerIdentity", "{}"))["UserId"]!;
        string topic = await Admin.CreateAsync("guarded");
        foreach (
            (string action, string resource) in new[]
            {
                ("create", "guarded.sns"),
                ("consume", "guarded.sns"),
                ("publish", "own"),
                ("publish", "own-dead"),
            }
        )
        {
            Assert.Equal("AuthorizationError", (await user.TrySubscribeAsync(topic, "own", RedriveTo("own-dead"))).Error);
            await AddAclAsync(name, action, resource, isDenied: false);
        }

        string arn = Assert.Single((await user.TrySubscribeAsync(topic, "own", RedriveTo("own-dead"))).All("SubscriptionArn"));
        (string attribute, string policy) = RedriveTo("foreign");
        SnsResponse redirected = await user.TryAsync(
            "SetSubscriptionAttributes",
            ("SubscriptionArn", arn),
            ("AttributeName", attribute),
            ("AttributeValue", policy)
        );
        Assert.Equal("AuthorizationError", redirected.Error);
        await Eventually.TrueAsync(
            () =>
                cluster
                    .Node.AuditLines()
                    .Any(static line =>
                        line.Contains("SNS Subscribe", StringComparison.Ordinal) && line.Contains("guarded.sns", StringComparison.Ordinal)
                    ),
            "the subscription is in the audit log"
        );
    }

    [Fact]
    public async Task A_publisher_needs_no_permission_on_a_queue_and_does_not_learn_its_name()
    {
        SnsClient producer = ClientOf(cluster.Keys[Roles.Producer]);
        string topic = await Admin.CreateAsync("public");
        await Admin.SubscribeAsync(topic, await Admin.Sqs.CreateAsync("hidden", ("MaximumMessageSize", "1024")), Raw);
        await AddAclAsync("default-producer", "all", "hidden", isDenied: true);

        await producer.PublishAsync(topic, "a");
        SnsResponse deadLettered = await producer.TryPublishAsync(topic, new string('x', 2000));
        await cluster.AsAdminAsync("POST", "/v1/topics", """{"name":"unlogged.sns"}""");
        await Admin.SubscribeAsync(await Admin.CreateAsync("unlogged"), "hidden", Raw);
        SnsResponse rejected = await producer.TryPublishAsync("unlogged", new string('x', 2000));
        SnsResponse listed = await producer.CallAsync("ListSubscriptions");
        Reply described = await new RestRequest("GET", "/v1/groups/public.sns").SendAsync(cluster.Node, await ViewerWithoutAsync("hidden"));

        Assert.Equal(
            ("a", null, "InvalidParameter", null),
            (await Admin.DrainAsync("hidden"), deadLettered.Error, rejected.Error, described.Error)
        );
        Assert.DoesNotContain("hidden", rejected.Text + listed.Text + described.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_names_resolve_within_the_tenant()
    {
        SnsClient[] tenants = [ClientOf(cluster.AcmeAdmin), ClientOf(cluster.BetaAdmin), Admin];
        foreach (SnsClient tenant in tenants)
        {
            await tenant.SubscribeAsync(await tenant.CreateAsync("events"), "inbox", RedriveTo("failed"));
        }

        await tenants[0].PublishAsync("events", "a");

        Assert.Equal(["1/0/0", "0/0/0", "0/0/0"], await Task.WhenAll(tenants.Select(static tenant => tenant.Sqs.CountsAsync("inbox"))));
        string arn = Assert.Single((await tenants[0].CallAsync("ListSubscriptions")).All("SubscriptionArn"));
        string seen =
            await tenants[0].DrainAsync("inbox")
            + (await tenants[0].CallAsync("GetSubscriptionAttributes", ("SubscriptionArn", arn))).Text
            + (await new RestRequest("GET", "/v1/groups/events.sns").SendAsync(cluster.Node, cluster.AcmeAdmin)).Text;
        Assert.DoesNotContain("acme/", seen, StringComparison.Ordinal);
    }

    private SnsClient ClientOf(string key) => new(SqsClient.Of(cluster.Node, key));

    private async Task<string> ViewerWithoutAsync(string topic)
    {
        await AddAclAsync("default-viewer", "all", topic, isDenied: true);
        return cluster.Keys[Roles.Viewer];
    }

    private Task<System.Text.Json.JsonElement> AddAclAsync(string user, string action, string topic, bool isDenied) =>
        cluster.AsAdminAsync(
            "POST",
            "/v1/admin/acls",
            $$"""{"rules":[{"user":"{{user}}","deny":{{(isDenied ? "true" : "false")}},"actions":["{{action}}"],"resource":"topic","name":"{{topic}}"}]}"""
        );
}
