using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Sqs;
using GoQueue.Testing;
using static GoQueue.Server.Tests.Sns.SnsClient;

namespace GoQueue.Server.Tests.Sns;

public sealed class TopicTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SnsClient Sns => new(node.Client);

    [Fact]
    public async Task Concurrent_creations_and_subscriptions_agree()
    {
        string[] arns = await Task.WhenAll(
            Enumerable.Range(0, 24).Select(async i => await Sns.SubscribeAsync(await Sns.CreateAsync("rivals"), $"rivals-{i % 6}", Raw))
        );

        Assert.Equal(
            arns.Distinct().Order(StringComparer.Ordinal),
            (await Sns.CallAsync("ListSubscriptionsByTopic", ("TopicArn", ArnOf("rivals")), ("NextToken", ""))).All("SubscriptionArn"),
            StringComparer.Ordinal
        );
        Assert.Equal(6, arns.Distinct().Count());
        SnsResponse different = await Sns.TrySubscribeAsync("rivals", "rivals-0", ("RawMessageDelivery", "False"));
        Assert.Contains("already exists with different attributes", different.Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_full_topic_drops_only_the_subscriptions_of_deleted_queues()
    {
        string topic = await Sns.CreateAsync("full");
        await node.Client.CreateAsync("full-dead");
        foreach (int i in Enumerable.Range(0, 98))
        {
            await Sns.TrySubscribeAsync(topic, $"absent-{i}", RedriveTo("full-dead"));
        }

        await Sns.TrySubscribeAsync(topic, "temporary");
        await Sns.SubscribeAsync(topic, "full-1");
        await Sns.SubscribeAsync(topic, "full-2");

        Assert.Equal("SubscriptionLimitExceeded", (await Sns.TrySubscribeAsync(topic, "full-3")).Error);
        string[] queues = (await Sns.CallAsync("ListSubscriptionsByTopic", ("TopicArn", ArnOf(topic)))).All("Endpoint");
        Assert.Equal(100, queues.Length);
        Assert.DoesNotContain(SqsClient.ArnOf("temporary"), queues);
    }

    [Theory]
    [InlineData("protocol https", "Subscribe", "Protocol=https Endpoint=https://example.com")]
    [InlineData("KmsMasterKeyId", "SetTopicAttributes", "AttributeName=KmsMasterKeyId AttributeValue=alias/aws/sns")]
    [InlineData("ArchivePolicy", "CreateTopic", "Name=other Attributes.entry.1.key=ArchivePolicy Attributes.entry.1.value={\"a\":1}")]
    [InlineData("deny ACL", "SetTopicAttributes", "AttributeName=Policy AttributeValue={\"Statement\":{\"Effect\":\"Deny\"}}")]
    [InlineData("SNS action AddPermission is not supported", "AddPermission", "Label=a")]
    [InlineData("does not send SMS", "Publish", "PhoneNumber=+1555 Message=a")]
    public async Task An_unsupported_feature_is_rejected_by_name(string error, string action, string parameters)
    {
        SnsResponse response = await Sns.TryAsync(
            action,
            [
                ("TopicArn", ArnOf(await Sns.CreateAsync("plain"))),
                .. parameters.Split(' ').Select(static one => (one.Split('=')[0], one.Split('=')[1])),
            ]
        );

        Assert.Equal(HttpStatusCode.BadRequest, response.Status);
        Assert.Contains(error, response.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PUT", "", """{"settings":{"topics":["native"]}}""")]
    [InlineData("PATCH", "", """{"settings":{"maxAttempts":3}}""")]
    [InlineData("DELETE", "", null)]
    [InlineData("POST", "/poll", """{"topic":"native"}""")]
    [InlineData("POST", "/join", """{"topics":["native"],"type":"shared"}""")]
    [InlineData("POST", "/pause", "{}")]
    [InlineData("POST", "/purge", """{"topic":"native"}""")]
    [InlineData("POST", "/commit", """{"offsets":[{"topic":"native","partition":0,"offset":0}]}""")]
    public async Task Only_the_SNS_API_uses_the_group_of_a_topic(string method, string path, string? body)
    {
        await Sns.SubscribeAsync(await Sns.CreateAsync("native"), "native", Raw);

        RestAnswer answer = await node.Client.Node.SendAsync(method, $"/v1/groups/native.sns{path}", body);

        Assert.Contains("is an SNS topic", $"{answer.Json}", StringComparison.Ordinal);
        RestAnswer group = await node.Client.Node.SendAsync("GET", "/v1/groups/native.sns");
        Assert.Equal("native", group.Json.GetProperty("snsTopic").GetProperty("subscriptions")[0].GetProperty("topic").GetString());
    }

    [Fact]
    public async Task A_topic_does_not_take_over_a_consumer_group()
    {
        await node.Client.Node.SendAsync("PUT", "/v1/groups/taken.sns", "{}");

        Assert.Contains(
            "belongs to a consumer group",
            (await Sns.TryAsync("CreateTopic", ("Name", "taken"))).Text,
            StringComparison.Ordinal
        );
        await Sns.CallAsync("DeleteTopic", ("TopicArn", ArnOf("taken")));
        Assert.Equal(HttpStatusCode.OK, (await node.Client.Node.SendAsync("GET", "/v1/groups/taken.sns")).Status);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_restored_cluster_has_the_topics_and_recognizes_a_retry()
    {
        using TempFolder store = new();
        string url = $"file://{store.Path}";
        string[] settings = ["sqs-port=0", $"backup.locations={url}"];
        await using TestNode lost = await TestNode.StartAsync(settings);
        await using TestNode restored = await TestNode.StartAsync(settings);
        (SnsClient east, SnsClient west) = (new(new SqsClient(lost)), new(new SqsClient(restored)));
        await east.CreateAsync("orders", ("DisplayName", "Orders"));
        string arn = await east.SubscribeAsync(
            "orders",
            "billing",
            Raw,
            ("FilterPolicyScope", "MessageBody"),
            ("FilterPolicy", """{"a":[1,2]}""")
        );
        await east.Retrying("call").PublishAsync("orders", """{"a":1}""");

        foreach ((TestNode one, string path) in new[] { (lost, "/v1/backups"), (restored, "/v1/cluster/restore") })
        {
            for (JsonNode? job = null; (bool?)job?["finished"] is not true; )
            {
                using HttpResponseMessage response = await one.Http.PostAsJsonAsync(
                    path,
                    new { url, jobId = (string?)job?["jobId"] ?? "" }
                );
                job = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>();
            }
        }

        foreach (int value in Enumerable.Range(1, 3))
        {
            await west.Retrying("call").PublishAsync("orders", $$"""{"a":{{value}}}""");
        }

        Assert.Equal("""{"a":1} {"a":2}""", await west.DrainAsync("billing"));
        Assert.Equal([arn], (await west.CallAsync("ListSubscriptions")).All("SubscriptionArn"));
        Assert.Contains("Orders", (await west.CallAsync("GetTopicAttributes", ("TopicArn", ArnOf("orders")))).All("value"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_publish_reaches_a_subscription_that_another_node_has_just_stored()
    {
        await using TestCluster cluster = await TestCluster.StartAsync("sqs-port=0");
        SnsClient[] clients = [.. cluster.Nodes.Select(static one => new SnsClient(new SqsClient(one)))];
        string queue = await clients[0].Sqs.CreateAsync("subscriber");
        for (int i = 0; i < 60; i++)
        {
            string topic = await clients[i % 3].CreateAsync($"topic-{i}");
            Assert.Null((await clients[(i + 1) % 3].TrySubscribeAsync(topic, queue, Raw)).Error);
            await clients[(i + 2) % 3].PublishAsync(topic, $"{i}");
        }

        await clients[0].Sqs.WaitForCountsAsync(queue, "60/0/0");
        await cluster.Nodes[0].Host.StopAsync();
        await cluster.Nodes[1].Host.StopAsync();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await clients[2].TryPublishAsync("topic-0", "without a quorum")).Status);
    }
}
