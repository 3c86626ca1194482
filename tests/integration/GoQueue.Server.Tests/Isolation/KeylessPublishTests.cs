using System.Text.Json;
using GoQueue.Client;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Isolation;

/// <summary>Each test sends more messages than the topic has partitions, and every request must succeed without a retry.</summary>
[Trait("Speed", "Slow")]
public sealed class KeylessPublishTests
{
    private const int Count = 20;

    [Fact]
    public async Task Every_interface_avoids_offline_partitions_and_those_below_the_minimum_of_replicas()
    {
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("offline", 5, 1, 5, 2);
        await cluster.CreateTopicAsync(
            "short",
            [
                [1, 5],
                [1, 2],
                [2, 5],
                [3, 4],
            ]
        );
        await cluster.CreateTopicAsync("jobs", 5, 1, 5, 2);
        await cluster.CreateTopicAsync("queue", 5, 1, 5, 2);
        await cluster.RunAsync("PATCH", "/v1/topics/short", """{"minInSyncReplicas":2}""");
        await cluster.RunAsync("PATCH", "/v1/topics/jobs", """{"jobHistoryMs":3600000}""");
        await SendAsync(new SqsCall("CreateQueue", """{"QueueName":"queue"}"""), 1);
        await SendAsync(new SnsCall("CreateTopic", "Name=news"), 1);
        await SendAsync(
            new SnsCall(
                "Subscribe",
                "TopicArn=arn:aws:sns:us-east-1:000000000000:news Protocol=sqs Endpoint=arn:aws:sqs:us-east-1:000000000000:queue"
            ),
            1
        );
        await cluster.StopLastNodeAsync();

        foreach (string topic in (string[])["offline", "short", "jobs"])
        {
            HashSet<int> used = [];
            for (int i = 0; i < Count; i++)
            {
                used.Add(
                    (await cluster.RunAsync("POST", $"/v1/topics/{topic}/publish", """{"value":"a"}""")).GetProperty("partition").GetInt32()
                );
            }

            Assert.Equal([1, 3], used.Order());
            await SendAsync(new RestRequest("POST", $"/v1/topics/{topic}/publish", """{"value":"a","delayMs":60000}"""));
            await SendAsync(new RestRequest("POST", $"/v1/topics/{topic}/batch", """{"messages":[{"value":"a"},{"value":"b"}]}"""));
            await SendAsync(new GrpcRequest("/goqueue.v1.GoQueue/Publish", $$"""{"topic":"{{topic}}","messages":[{"value":"YQ=="}]}"""));
            await SendAsync(
                new GrpcRequest(
                    "/goqueue.v1.Delayed/Publish",
                    $$"""{"topic":"{{topic}}","messages":[{"message":{"value":"YQ=="},"delayMs":60000}]}"""
                )
            );
        }

        await SendAsync(new SqsCall("SendMessage", """{"QueueUrl":"queue","MessageBody":"a"}"""));
        await SendAsync(new SqsCall("SendMessage", """{"QueueUrl":"queue","MessageBody":"a","DelaySeconds":60}"""));
        await SendAsync(new SnsCall("Publish", "TopicArn=arn:aws:sns:us-east-1:000000000000:news Message=a"));

        await using GoQueueClient client = cluster.Nodes[0].Connect(cluster.Key);
        await using GoQueueProducer producer = client.CreateProducer();
        for (int i = 0; i < Count; i++)
        {
            Assert.Equal(1, (await producer.SendAsync("offline", new ProducerMessage { Value = "a"u8.ToArray() })).Partition % 2);
            Assert.Equal(1, (await producer.SendAsync("short", new ProducerMessage { Value = "a"u8.ToArray() })).Partition % 2);
            await client.Jobs.EnqueueAsync("jobs", new ProducerMessage { Value = "a"u8.ToArray() });
            await client.Jobs.EnqueueAsync(
                "jobs",
                new ProducerMessage { Value = "a"u8.ToArray() },
                new() { Delay = TimeSpan.FromHours(1) }
            );
        }

        // An id that the caller chose keeps its partition, because only that partition can recognize a duplicate.
        string pinned = Enumerable.Range(0, 100).Select(static i => $"id{i}").First(id => PartitionOf(id) == 0);
        RestRequest publish = new("POST", "/v1/topics/offline/publish", $$"""{"value":"a","messageId":"{{pinned}}"}""");
        Assert.Equal("NOT_LEADER", (await publish.SendAsync(cluster.Nodes[0], cluster.Key)).Error);

        int PartitionOf(string id) =>
            cluster.Image.Topics.Single(static topic => topic.Name == "offline").PartitionOf(System.Text.Encoding.UTF8.GetBytes(id)).Value;

        async Task SendAsync(Request request, int count = Count)
        {
            for (int i = 0; i < count; i++)
            {
                Reply reply = await request.SendAsync(cluster.Nodes[0], cluster.Key);
                Assert.True(reply.Error is null, $"{request}: {reply.Text}");
            }
        }
    }

    [Fact]
    public async Task The_producer_avoids_a_full_disk_until_it_has_space()
    {
        const long Ballast = 1L << 50;
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 5, 1);
        DiskSpace disk = cluster.Nodes[^1].Node.Host.Services.GetRequiredService<DiskMonitor>().Space;
        BrokerPorts first = cluster.Nodes[0].Node.Host.Services.GetRequiredService<BrokerPorts>();
        disk.Release(-Ballast);
        disk.Refresh();
        await Eventually.TrueAsync(() => first.Api.FullNodes().Count == 1, "the first node knows of the full disk");

        await using GoQueueClient client = cluster.Nodes[0].Connect(cluster.Key);
        await using GoQueueProducer producer = client.CreateProducer();
        for (int i = 0; i < Count; i++)
        {
            Assert.Equal(1, PartitionOf(await producer.NewMessageIdAsync("orders")));
            Assert.Equal(1, await SendAsync());
        }

        disk.Release(Ballast);
        disk.Refresh();
        await Eventually.TrueAsync(async () => await SendAsync() == 0, "the producer uses the partition again");

        async Task<int> SendAsync() => (await producer.SendAsync("orders", new ProducerMessage { Value = "a"u8.ToArray() })).Partition;

        int PartitionOf(string id) => cluster.Image.Topics.Single().PartitionOf(System.Text.Encoding.UTF8.GetBytes(id)).Value;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Publishes_do_not_need_the_offline_parent_of_an_added_partition(bool isAddedBefore)
    {
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 5, 1);
        Func<Task>[] steps = [cluster.StopLastNodeAsync, AddPartitionsAsync];
        foreach (Func<Task> step in isAddedBefore ? steps.Reverse() : steps)
        {
            await step();
        }

        await using GoQueueClient client = cluster.Nodes[0].Connect(cluster.Key);
        await using GoQueueProducer producer = client.CreateProducer();
        HashSet<int> used = [];
        for (int i = 0; i < Count; i++)
        {
            used.Add(
                (await cluster.RunAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""")).GetProperty("partition").GetInt32()
            );
            await cluster.RunAsync("POST", "/v1/topics/orders/batch", """{"messages":[{"value":"a"},{"value":"b"}]}""");
            used.Add((await producer.SendAsync("orders", new ProducerMessage { Value = "a"u8.ToArray() })).Partition);
        }

        TopicImage topic = cluster.Image.Topics.Single(static topic => topic.Name == "orders");
        Assert.Equal(
            topic
                .Partitions.Where(one => !one.IsOffline && (isAddedBefore || one.Keys.First >= 1u << 31))
                .Select(static one => one.Index.Value),
            used.Order()
        );

        async Task AddPartitionsAsync()
        {
            await cluster.RunAsync("POST", "/v1/topics/orders/partitions", """{"total":8}""");
            await Eventually.TrueAsync(
                () =>
                    cluster.Image.Topics.Single().Partitions.Count(static one => one.Origin is { End.IsNone: false })
                    >= (isAddedBefore ? 6 : 3),
                "the online parents have recorded their split offsets"
            );
        }
    }

    [Fact]
    public async Task A_dead_letter_that_waits_for_its_partition_does_not_block_those_without_a_key()
    {
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 1);
        await cluster.CreateTopicAsync("orders.dlq", 5, 3);
        await cluster.StopLastNodeAsync();
        await cluster.RunAsync("POST", "/v1/topics/orders/batch", """{"messages":[{"value":"a","key":"k"},{"value":"b"}]}""");
        JsonElement polled = await cluster.RunAsync("POST", "/v1/groups/workers/poll", """{"topic":"orders","waitMs":30000}""");

        Assert.Contains("NOT_LEADER", (await RejectAsync(0)).Text, StringComparison.Ordinal);
        Assert.DoesNotContain("NOT_LEADER", (await RejectAsync(1)).Text, StringComparison.Ordinal);

        await Eventually.TrueAsync(
            async () =>
                (await cluster.RunAsync("GET", "/v1/topics/orders.dlq/partitions/1/messages?offset=0"))
                    .GetProperty("messages")
                    .GetArrayLength() == 1,
            "the other partition has the dead letter"
        );

        Task<Reply> RejectAsync(int index) =>
            new RestRequest(
                "POST",
                "/v1/groups/workers/reject",
                $$"""{"receipts":["{{polled.GetProperty("messages")[index].GetProperty("receipt")}}"]}"""
            ).SendAsync(cluster.Nodes[0], cluster.Key);
    }

    [Fact]
    public async Task Dead_letters_and_redrives_avoid_offline_partitions()
    {
        await using DegradedCluster cluster = await DegradedCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 1, 2);
        await cluster.CreateTopicAsync("orders.dlq", 5, 3);
        await cluster.CreateTopicAsync("target", 5, 4);
        await cluster.StopLastNodeAsync();
        const string Message = """{"value":"a","partition":0}""";
        await cluster.RunAsync(
            "POST",
            "/v1/topics/orders/batch",
            $$"""{"messages":[{{string.Join(',', Enumerable.Repeat(Message, 4))}}]}"""
        );
        JsonElement polled = await cluster.RunAsync("POST", "/v1/groups/workers/poll", """{"topic":"orders","waitMs":30000}""");
        string receipt = polled.GetProperty("ranges")[0].GetProperty("receipt").GetString()!;

        await cluster.RunAsync("POST", "/v1/groups/workers/reject", $$"""{"receipts":["{{receipt}}"]}""");
        await AwaitMessagesAsync("orders.dlq");
        JsonElement reasons = await cluster.RunAsync("GET", "/v1/dead-letters/orders.dlq");
        Assert.Equal(0, reasons.GetProperty("unavailable").EnumerateArray().Single().GetProperty("partition").GetInt32());
        JsonElement single = await cluster.RunAsync(
            "POST",
            "/v1/redrives",
            """{"topic":"orders.dlq","letters":[{"partition":1,"offset":0}]}"""
        );
        Assert.Equal(1, single.GetProperty("letters").GetInt32());
        await using GoQueueClient client = cluster.Nodes[0].Connect(cluster.Key);
        Assert.Equal(4, await client.DeadLetters.PeekAsync("orders").Take(4).CountAsync());
        await Assert.ThrowsAsync<GoQueueException>(() => client.DeadLetters.PeekAsync("orders").CountAsync().AsTask());
        JsonElement redrive = await cluster.RunAsync(
            "POST",
            "/v1/redrives",
            $$"""{"topic":"orders.dlq","targetTopic":"target","ends":{{reasons.GetProperty("ends")}}}"""
        );
        await cluster.RunAsync("POST", $"/v1/redrives/{redrive.GetProperty("id")}/start", "{}");

        await AwaitMessagesAsync("target");
        await Eventually.TrueAsync(
            async () =>
                (await cluster.RunAsync("GET", $"/v1/redrives/{redrive.GetProperty("id")}")).GetProperty("state").GetString() == "done",
            "the redrive has finished"
        );

        Task AwaitMessagesAsync(string topic) =>
            Eventually.TrueAsync(
                async () =>
                    (await cluster.RunAsync("GET", $"/v1/topics/{topic}/partitions/1/messages?offset=0"))
                        .GetProperty("messages")
                        .GetArrayLength() == 4,
                $"{topic} has the four messages"
            );
    }
}
