using System.Text.Json;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Isolation;

/// <summary>Partition 1 of the topic <c>orders</c> is offline, and so is the only partition of <c>offline</c>.</summary>
[Trait("Speed", "Slow")]
public sealed class PartialResultTests : IAsyncLifetime
{
    private const string Missing = """unavailable":[{"topic":"orders","partition":1}""";

    private DegradedCluster cluster = null!;

    public async Task InitializeAsync()
    {
        cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 1, 5, 2);
        await cluster.CreateTopicAsync("offline", 5);
        await RunAsync(new SqsCall("CreateQueue", """{"QueueName":"orders"}"""));
        await RunAsync(new SqsCall("CreateQueue", """{"QueueName":"offline"}"""));
        await cluster.RunAsync("POST", "/v1/groups", """{"group":"workers","settings":{"topics":["orders"]}}""");
        for (int partition = 0; partition < 3; partition++)
        {
            string message = $$"""{"value":"a","partition":{{partition}}""";
            await cluster.RunAsync("POST", "/v1/topics/orders/batch", $$"""{"messages":[{{message}}},{{message}},"delayMs":3600000}]}""");
            await cluster.RunAsync(
                "POST",
                "/v1/schedules",
                $$$"""{"topic":"orders","name":"s{{{partition}}}","every":"1d","message":{{{message}}}}}"""
            );
        }

        await cluster.StopLastNodeAsync();
        await cluster.AwaitOutageAsync("orders", 1);
    }

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_partition_below_its_minimum_of_replicas_takes_no_permits_of_a_limited_group(bool isAcknowledged)
    {
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync(
            "orders",
            [
                [1, 5],
                [1, 2],
            ]
        );
        await cluster.RunAsync("PATCH", "/v1/topics/orders", """{"minInSyncReplicas":2}""");
        await cluster.RunAsync("PUT", "/v1/groups/workers", """{"settings":{"topics":["orders"],"concurrency":1}}""");
        await PublishAsync(0);
        JsonElement running = await cluster.RunAsync(
            "POST",
            "/v1/groups/workers/poll",
            $$"""{"topic":"orders","waitMs":30000,"visibilityMs":{{(isAcknowledged ? 3_600_000 : 3000)}}}"""
        );
        await cluster.StopLastNodeAsync();
        if (isAcknowledged)
        {
            string receipts = $$"""{"receipts":["{{running.GetProperty("messages")[0].GetProperty("receipt")}}"]}""";
            Reply rejected = await new RestRequest("POST", "/v1/groups/workers/ack", receipts).SendAsync(cluster.Nodes[0], cluster.Key);
            Assert.Contains("NOT_ENOUGH_REPLICAS", rejected.Text, StringComparison.Ordinal);
        }

        await PublishAsync(1);

        for (int i = 0; i < 5; i++)
        {
            JsonElement polled = await cluster.RunAsync("POST", "/v1/groups/workers/poll", """{"topic":"orders","waitMs":30000}""");
            JsonElement message = Assert.Single(polled.GetProperty("messages").EnumerateArray());
            Assert.Equal(1, message.GetProperty("partition").GetInt32());
            await cluster.RunAsync("POST", "/v1/groups/workers/ack", $$"""{"receipts":["{{message.GetProperty("receipt")}}"]}""");
        }

        async Task PublishAsync(int partition)
        {
            for (int i = 0; i < 5; i++)
            {
                await cluster.RunAsync("POST", "/v1/topics/orders/publish", $$"""{"value":"a","partition":{{partition}}}""");
            }
        }
    }

    [Fact]
    public async Task REST_and_SQS_serve_the_other_partitions_and_name_the_missing_one()
    {
        (string Path, string Served, string Named)[] reads =
        [
            ("/v1/topics/orders/delayed", "\"count\":4", Missing),
            ("/v1/delay/stats?topic=orders", "\"pending\":4", Missing),
            ("/v1/delay/stats", "\"pending\":4", """{"topic":"offline","partition":0}"""),
            ("/v1/schedules?topic=orders", "\"s2\"", Missing),
            ("/v1/schedules", "\"s2\"", """{"topic":"offline","partition":0}"""),
            ("/v1/groups/workers/jobs/counts", "\"waiting\":2", Missing),
            ("/v1/groups/workers/jobs?state=waiting", "\"partition\":2", Missing),
            ("/v1/groups/workers/leases", "\"leases\":[]", Missing),
            ("/v1/groups/workers", "\"lag\":1", "has no leader"),
            ("/v1/topics/orders/messages", "\"partition\":2", "\"unread\":[{\"partition\":1"),
            ("/v1/topics/orders/stats", "\"partition\":2", "\"unavailablePartitions\":[1]"),
            ("/v1/topic/stats", "\"orders\"", "\"offline\":1"),
            ("/v1/group/stats?topic=orders", "\"lag\":2", "\"unavailablePartitions\":1"),
            ("/v1/reliability/stats?topic=orders", "\"ready\":2", "\"unavailablePartitions\":1"),
            ("/v1/priority/stats?topic=orders", "\"partition\":2", "has no leader"),
            ("/v1/traces/search?topic=orders", "\"messages\":[]", "\"silentNodes\":[\"n5\"]"),
        ];
        await Assert.AllAsync(reads, async read =>
        {
            string text = await RunAsync(new RestRequest("GET", read.Path));
            Assert.True(text.Contains(read.Served, StringComparison.Ordinal) && text.Contains(read.Named, StringComparison.Ordinal), text);
        });

        string attributes = await RunAsync(new SqsCall("GetQueueAttributes", """{"QueueUrl":"orders","AttributeNames":["All"]}"""));
        Assert.Contains("\"ApproximateNumberOfMessages\":\"2\"", attributes, StringComparison.Ordinal);
        string received = await RunAsync(new SqsCall("ReceiveMessage", """{"QueueUrl":"orders","WaitTimeSeconds":20}"""));
        Assert.Contains("ReceiptHandle", received, StringComparison.Ordinal);

        JsonElement cancelled = await cluster.RunAsync(
            "POST",
            "/v1/groups/workers/jobs/cancel",
            """{"topic":"orders","selection":{"state":"waiting"}}"""
        );
        JsonElement skipped = cancelled.GetProperty("results")[2];
        Assert.Equal(2, cancelled.GetProperty("changed").GetInt32());
        Assert.Equal(
            (1, "not-leader"),
            (skipped.GetProperty("job").GetProperty("partition").GetInt32(), skipped.GetProperty("error").GetString())
        );

        Request[] withoutPartitions =
        [
            new RestRequest("GET", "/v1/topics/offline/delayed"),
            new RestRequest("GET", "/v1/delay/stats?topic=offline"),
            new RestRequest("GET", "/v1/schedules?topic=offline"),
            new RestRequest("GET", "/v1/groups/offline.sqs/jobs/counts?topic=offline"),
            new RestRequest("GET", "/v1/groups/offline.sqs/jobs?state=waiting&topic=offline"),
            new GrpcRequest("/goqueue.v1.Delayed/Describe", """{"topic":"offline"}"""),
            new GrpcRequest("/goqueue.v1.Schedules/List", """{"topic":"offline"}"""),
            new SqsCall("GetQueueAttributes", """{"QueueUrl":"offline","AttributeNames":["All"]}"""),
        ];
        await Assert.AllAsync(withoutPartitions, async request =>
            Assert.Equal(
                request is SqsCall ? "ServiceUnavailable" : "NOT_LEADER",
                (await request.SendAsync(cluster.Nodes[0], cluster.Key)).Error
            )
        );
    }

    [Fact]
    public async Task The_client_reads_the_other_partitions_and_never_returns_an_incomplete_list_silently()
    {
        await using GoQueueClient client = cluster.Nodes[0].Connect(cluster.Key);
        UnavailablePartition[] missing = [new() { Topic = "orders", Partition = 1 }];

        PartialList<ScheduleDescription> schedules = await client.Schedules.ListAvailableAsync("orders");
        Assert.Equal(["s0", "s2"], schedules.Items.Select(static one => one.Name));
        Assert.Equal(missing, schedules.Unavailable);
        Assert.Equal(missing, (await client.Delayed.ListAvailableAsync("orders")).Unavailable);
        Assert.Equal(missing, (await client.Delayed.DescribeAsync("orders")).Unavailable);
        Assert.Equal(missing, (await client.Jobs.CountAsync("workers")).Unavailable);
        await Assert.ThrowsAsync<GoQueueException>(() => client.Schedules.ListAsync("orders"));
        await Assert.ThrowsAsync<GoQueueException>(() => client.Delayed.CountAsync("orders"));
        await Assert.ThrowsAsync<GoQueueException>(() => client.Jobs.ListAsync("workers", JobState.Waiting).ToListAsync().AsTask());

        await using GoQueueConsumer consumer = client.CreateConsumer(
            new ConsumerOptions { Topic = "orders", Start = StartPosition.Earliest }
        );
        Assert.Equal([0, 2], (await consumer.ReadAsync().Take(2).Select(static one => one.Partition).ToListAsync()).Order());
    }

    [Fact]
    public async Task The_metrics_count_the_missing_partitions_of_a_queue()
    {
        using HttpClient http = new() { DefaultRequestHeaders = { Authorization = new("Bearer", cluster.Key) } };
        await Eventually.TrueAsync(
            async () =>
                (
                    await Task.WhenAll(
                        cluster.Nodes.Select(node => http.GetStringAsync(new Uri($"http://{node.Node.Host.Addresses.Metrics}/metrics")))
                    )
                ).Any(static text =>
                    text.Contains("""goqueue_groups_unavailable_partitions{group="workers",topic="orders"} 1""", StringComparison.Ordinal)
                ),
            "a node exports the gauge"
        );
    }

    private async Task<string> RunAsync(Request request)
    {
        Reply reply = await request.SendAsync(cluster.Nodes[0], cluster.Key);
        Assert.True(reply.Error is null, $"{request}: {reply.Text}");
        return reply.Text;
    }
}
