using System.Net;
using System.Text.Json.Nodes;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Sqs;
using static GoQueue.Server.Tests.Sns.SnsClient;

namespace GoQueue.Server.Tests.Sns;

public sealed class PublishTests(SqsNode node) : IClassFixture<SqsNode>
{
    private static readonly (string, string)[] Region =
    [
        ("MessageAttributes.entry.1.Name", "region"),
        ("MessageAttributes.entry.1.Value.DataType", "String"),
        ("MessageAttributes.entry.1.Value.StringValue", "eu"),
    ];

    private SnsClient Sns => new(node.Client);

    private SqsClient Sqs => node.Client;

    [Fact]
    public async Task Each_matching_queue_has_its_form_of_the_message_when_the_publish_returns()
    {
        const string Text = "caf\u00e9 \"<&>\"\n\U0001F600";
        string topic = await Sns.CreateAsync("forms");
        string subscription = await Sns.SubscribeAsync(topic, "forms");
        await Sns.SubscribeAsync(topic, "forms-eu", Raw, ("FilterPolicy", """{"region":["eu"]}"""));
        await Sns.SubscribeAsync(topic, "forms-us", ("FilterPolicy", """{"region":["us"]}"""));

        string id = await Sns.PublishAsync(topic, Text, [("Subject", "new"), .. Region]);

        JsonObject envelope = JsonNode.Parse(await Sns.DrainAsync("forms"))!.AsObject();
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$", (string?)envelope["Timestamp"]);
        Assert.Equal(
            ["Notification", id, ArnOf(topic), "new", Text, """{"region":{"Type":"String","Value":"eu"}}"""],
            envelope
                .Where(static one => one.Key != "Timestamp")
                .Take(6)
                .Select(static one => one.Value is JsonObject map ? map.ToJsonString() : $"{one.Value}"),
            StringComparer.Ordinal
        );
        Assert.Equal(
            "SignatureVersion Signature SigningCertURL UnsubscribeURL",
            string.Join(' ', envelope.Skip(7).Select(static one => one.Key))
        );
        Assert.Equal($"{Sqs.Endpoint}?Action=Unsubscribe&SubscriptionArn={subscription}", (string?)envelope["UnsubscribeURL"]);
        SqsMessage raw = Assert.Single(await Sqs.ReceiveAsync("forms-eu", wait: 0));
        Assert.Equal((Text, "eu"), (raw.Body, (string?)raw.Json["MessageAttributes"]!["region"]!["StringValue"]));
        Assert.Equal("0/0/0", await Sqs.CountsAsync("forms-us"));
        Assert.Equal("filtered 1, published 2", await CopiesAsync(topic));
    }

    [Theory]
    [InlineData("plain", "1/0/0")]
    [InlineData("delayed", "0/0/1")]
    [InlineData("split", "1/0/0")]
    [InlineData("grown", "1/0/0")]
    public async Task A_retry_adds_only_the_missing_copies(string kind, string counts)
    {
        string topic = await Sns.CreateAsync($"retry-{kind}");
        await Sqs.CreateAsync(topic, ("DelaySeconds", kind == "delayed" ? "600" : "0"));
        await Sns.SubscribeAsync(topic, topic, Raw);
        await AddPartitionsIfAsync("split");
        string first = await Sns.Retrying("call-1").PublishAsync(topic, "a");
        await Sns.SubscribeAsync(topic, $"{topic}-missed", Raw);
        await AddPartitionsIfAsync("grown");

        for (int attempt = 0; attempt < 3; attempt++)
        {
            Assert.Equal(first, await Sns.Retrying("call-1").PublishAsync(topic, "a"));
        }

        Assert.Equal(counts, await Sqs.CountsAsync(topic));
        await Sns.Retrying("call-1").PublishAsync(topic, "b");
        await Sns.Retrying("call-2").CallAsync("PublishBatch", [("TopicArn", ArnOf(topic)), .. Batch("a", "a")]);
        await Sns.PublishAsync(topic, "c");
        await Sns.PublishAsync(topic, "c");
        Assert.Equal("a b a a c c", await Sns.DrainAsync($"{topic}-missed"));

        async Task AddPartitionsIfAsync(string wanted)
        {
            if (kind == wanted)
            {
                Assert.Equal(
                    HttpStatusCode.OK,
                    (await Sqs.Node.SendAsync("POST", $"/v1/topics/{topic}/partitions", """{"total":7}""")).Status
                );
            }
        }
    }

    [Fact]
    public async Task A_FIFO_topic_deduplicates_its_own_messages_in_every_queue()
    {
        string[] topics = [await Sns.CreateAsync("one.fifo"), await Sns.CreateAsync("two.fifo", ("ContentBasedDeduplication", "true"))];
        foreach (string topic in topics)
        {
            await Sns.SubscribeAsync(topic, "ordered.fifo", Raw);
            await Sns.SubscribeAsync(topic, "unordered");
        }

        await Sns.PublishAsync(topics[0], "a", ("MessageGroupId", "g"), ("MessageDeduplicationId", "1"));
        await Sns.PublishAsync(topics[0], "duplicate", ("MessageGroupId", "g"), ("MessageDeduplicationId", "1"));
        await Sns.PublishAsync(topics[1], "b", ("MessageGroupId", "g"), ("MessageDeduplicationId", "1"));
        await Sns.PublishAsync(topics[1], "c", ("MessageGroupId", "g"));
        await Sns.PublishAsync(topics[1], "c", ("MessageGroupId", "other"));

        Assert.Equal("a b c", await Sns.DrainAsync("ordered.fifo"));
        Assert.Equal("3/0/0", await Sqs.CountsAsync("unordered"));
    }

    [Theory]
    [InlineData("sizes")]
    [InlineData("sizes.fifo")]
    public async Task A_rejected_copy_goes_to_the_dead_letter_queue_or_else_to_the_dead_letter_topic(string topic)
    {
        string large = new('x', 2000);
        (string any, string small, string dead) = ($"any-{topic}", $"small-{topic}", $"dead-{topic}");
        await Sns.SubscribeAsync(await Sns.CreateAsync(topic), any, Raw);
        await Sqs.CreateAsync(small, ("MaximumMessageSize", "1024"));
        string subscription = await Sns.SubscribeAsync(topic, small, Raw);

        await Sns.PublishInOrderAsync(topic, large, "a");

        Assert.Equal(($"{large} a", "a"), (await Sns.DrainAsync(any), await Sns.DrainAsync(small)));
        string letters = $"{(await Sqs.Node.SendAsync("GET", $"/v1/topics/{small}.dlq/partitions/0/messages?offset=earliest")).Json}";
        Assert.Contains(large, letters, StringComparison.Ordinal);
        Assert.Contains("shorter than 1024 bytes", letters, StringComparison.Ordinal);

        (string name, string policy) = RedriveTo(await Sqs.CreateAsync(dead));
        await Sns.CallAsync(
            "SetSubscriptionAttributes",
            ("SubscriptionArn", subscription),
            ("AttributeName", name),
            ("AttributeValue", policy)
        );
        await Sns.PublishInOrderAsync(topic, $"{large}2");
        Assert.Equal($"{large}2", await Sns.DrainAsync(dead));
        Assert.Equal($"dead-lettered 1, {(topic == "sizes" ? "deferred 1, " : "")}published 4, redriven 1", await CopiesAsync(topic));
    }

    [Fact]
    public async Task A_dead_copy_can_be_redriven_to_its_queue()
    {
        string large = new('x', 2000);
        await Sqs.CreateAsync("revived", ("MaximumMessageSize", "1024"));
        await Sns.SubscribeAsync(await Sns.CreateAsync("revived"), "revived", Raw);
        await Sns.PublishAsync("revived", large, Region);

        RestAnswer plan = await Sqs.Node.SendAsync("POST", "/v1/redrives", """{"topic":"revived.dlq"}""");
        await Sqs.Node.SendAsync("POST", $"/v1/redrives/{plan.Json.GetProperty("id")}/start");

        SqsMessage message = Assert.Single(await Sqs.ReceiveAsync("revived"));
        Assert.Equal((large, "eu"), (message.Body, (string?)message.Json["MessageAttributes"]!["region"]!["StringValue"]));
    }

    [Fact]
    public async Task The_envelope_does_not_count_toward_the_limits_of_a_queue()
    {
        string quotes = new('"', 256 << 10);
        await Sqs.CreateAsync("wrapped", ("MaximumMessageSize", "262144"));
        await Sns.SubscribeAsync(await Sns.CreateAsync("wrapped"), "wrapped");
        IEnumerable<(string, string)> attributes =
            from entry in Enumerable.Range(1, 11)
            from field in new[] { ("Name", $"a{entry}"), ("Value.DataType", "Number.Array"), ("Value.StringValue", "[1,2]") }
            select ($"MessageAttributes.entry.{entry}.{field.Item1}", field.Item2);

        await Sns.PublishAsync("wrapped", quotes);
        Assert.Equal(quotes, (string?)JsonNode.Parse(await Sns.DrainAsync("wrapped"))!["Message"]);
        await Sns.PublishAsync("wrapped", "a", [.. attributes]);
        Assert.Equal(11, JsonNode.Parse(await Sns.DrainAsync("wrapped"))!["MessageAttributes"]!.AsObject().Count);
    }

    [Fact]
    public async Task A_schema_diverts_only_the_invalid_messages_of_a_batch()
    {
        string topic = await Sns.CreateAsync("checked");
        await Sns.SubscribeAsync(topic, "checked", Raw, RedriveTo(await Sqs.CreateAsync("checked-dead")));
        RestAnswer schema = await Sqs.Node.SendAsync(
            "POST",
            "/schemas/subjects/checked-value/versions",
            """{"schemaType":"JSON","schema":"{\"type\":\"number\"}"}"""
        );
        await Sqs.Node.SendAsync("PATCH", "/v1/topics/checked", """{"schemaValidation":"enforce"}""");

        IEnumerable<(string, string)> schemaIds =
            from entry in Enumerable.Range(1, 3)
            from field in new[]
            {
                ("Name", "schema-id"),
                ("Value.DataType", "String"),
                ("Value.StringValue", $"{schema.Json.GetProperty("id")}"),
            }
            select ($"PublishBatchRequestEntries.member.{entry}.MessageAttributes.entry.1.{field.Item1}", field.Item2);
        SnsResponse batch = await Sns.CallAsync("PublishBatch", [("TopicArn", ArnOf(topic)), .. Batch("1", "true", "2"), .. schemaIds]);

        Assert.Equal(3, batch.All("MessageId").Length);
        Assert.Equal(("1 2", "true"), (await Sns.DrainAsync("checked"), await Sns.DrainAsync("checked-dead")));
    }

    [Fact]
    public async Task The_copies_of_a_deleted_queue_are_redriven_or_skipped_until_it_is_created_again()
    {
        string topic = await Sns.CreateAsync("gone");
        await Sns.SubscribeAsync(topic, "gone-dead", Raw);
        await Sns.SubscribeAsync(topic, "gone-1", Raw, RedriveTo("gone-dead"));
        await Sns.SubscribeAsync(topic, "gone-2", Raw, RedriveTo("gone-dead"));
        await Sns.SubscribeAsync(topic, "gone-3", Raw);
        foreach (int i in Enumerable.Range(1, 3))
        {
            await Sqs.CallAsync("DeleteQueue", new { QueueUrl = $"gone-{i}" });
        }

        await Sns.PublishAsync(topic, "a");
        Assert.Equal(("a a a", "published 1, redriven 2, skipped 1"), (await Sns.DrainAsync("gone-dead"), await CopiesAsync(topic)));

        await Sqs.CreateAsync("gone-3");
        await Sns.PublishAsync(topic, "b");
        Assert.Equal("b", await Sns.DrainAsync("gone-3"));
    }

    [Fact]
    public async Task The_dead_letters_of_a_subscription_are_listed_and_can_be_moved()
    {
        string topic = await Sns.CreateAsync("moved");
        await Sns.SubscribeAsync(topic, "moved", Raw, RedriveTo(await Sqs.CreateAsync("moved-dead")));
        await Sqs.CallAsync("DeleteQueue", new { QueueUrl = "moved" });
        await Sns.PublishAsync(topic, "a");
        await Sqs.CreateAsync("moved");

        Assert.Contains("moved-dead", $"{(await Sqs.Node.SendAsync("GET", "/v1/dead-letters")).Json}", StringComparison.Ordinal);
        await Sqs.CallAsync(
            "StartMessageMoveTask",
            new { SourceArn = SqsClient.ArnOf("moved-dead"), DestinationArn = SqsClient.ArnOf("moved") }
        );

        await Sqs.WaitForCountsAsync("moved-dead", "0/0/0");
        Assert.Equal("a", await Sns.DrainAsync("moved"));
    }

    [Theory]
    [InlineData(ClusterMode.Frozen)]
    [InlineData(ClusterMode.Superseded)]
    public async Task A_former_primary_acknowledges_nothing_according_to_its_old_subscriptions(ClusterMode mode)
    {
        RunningBroker broker = null!;
        await using TestNode own = await TestNode.StartAsync(["sqs-port=0"], opened => broker = opened);
        SnsClient sns = new(new SqsClient(own));
        await sns.CreateAsync("old");
        ImportCommand freeze = new([BackupEntries.Encode(BackupEntries.Of(ClusterRole.Initial.Next(mode)), broker.Metadata.Image.Level)]);
        Assert.True((await broker.Metadata.ProposeAsync(freeze, default)).IsOk);

        SnsResponse[] responses =
        [
            await sns.TryPublishAsync("old", "a"),
            await sns.TryPublishAsync("new", "a"),
            await sns.TryAsync("DeleteTopic", ("TopicArn", ArnOf("new"))),
            await sns.TryAsync("Unsubscribe", ("SubscriptionArn", $"{ArnOf("old")}:{Guid.NewGuid()}")),
        ];

        Assert.All(responses, static response => Assert.Equal(503, (int)response.Status));
        await sns.CallAsync("GetTopicAttributes", ("TopicArn", ArnOf("old")));
    }

    [Theory]
    [InlineData("Message too long", 256 << 10)]
    [InlineData("more than 128 levels", 50_000)]
    public async Task An_oversized_or_deep_message_is_rejected(string error, int brackets)
    {
        string topic = await Sns.CreateAsync("deep");
        await Sns.SubscribeAsync(topic, "deep", ("FilterPolicyScope", "MessageBody"), ("FilterPolicy", """{"a":[1]}"""));

        SnsResponse response = await Sns.TryPublishAsync(topic, $"{{\"a\":{new string('[', brackets)}1{new string(']', brackets)}}}");

        Assert.Equal("InvalidParameter", response.Error);
        Assert.Contains(error, response.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Copies_count_toward_the_memory_for_requests()
    {
        await using TestNode own = await TestNode.StartAsync(["sqs-port=0"]);
        SnsClient sns = new(new SqsClient(own));
        await sns.SubscribeAsync(await sns.CreateAsync("large"), "large", Raw);
        string message = new('x', 200_000);
        long held = 0;
        while (own.BodyMemory.TryReserve("default", 100_000, 0))
        {
            held += 100_000;
        }

        own.BodyMemory.Release("default", 300_000);
        Assert.Equal("RequestThrottled", (await sns.TryPublishAsync("large", message)).Error);
        own.BodyMemory.Release("default", held - 300_000);

        await sns.PublishAsync("large", message);
        Assert.Equal(message, await sns.DrainAsync("large"));
    }

    /// <summary>Returns the counters of a topic, such as "filtered 1, published 2".</summary>
    private async Task<string> CopiesAsync(string topic)
    {
        string prefix = $"goqueue_sns_copies_total{{group=\"{topic}.sns\",result=\"";
        string metrics = await Sqs.Node.Http.GetStringAsync(new Uri($"http://{Sqs.Node.Host.Addresses.Metrics}/metrics"));
        return string.Join(
            ", ",
            metrics
                .Split('\n')
                .Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
                .Select(line => line[prefix.Length..].Replace("\"}", string.Empty, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );
    }
}
