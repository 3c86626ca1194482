using System.Text.Json;
using GoQueue.Client;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Which topics are used most, and which not at all. Time is in the timestamps of the messages.</summary>
public sealed class TopicUseTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task The_busiest_topic_has_the_most_messages_of_the_last_hour_whatever_it_holds_and_groups_do()
    {
        await FillAsync("busy-large", daysOld: 2, count: 5);
        await FillAsync("busy-lively", daysOld: 2, count: 1);
        await FillAsync("busy-quiet", daysOld: 0, count: 1);
        await node.PublishAsync("busy-lively", """{"value":"a","partition":0}""");
        await ConsumeAsync("busy-lively");
        await node.PublishAsync("busy-lively", """{"value":"b","partition":0}""");
        await node.PublishAsync("busy-lively", """{"value":"c","partition":1}""");

        Assert.Equal(
            [("busy-lively", 3), ("busy-quiet", 1), ("busy-large", 0)],
            (await ListAsync("busy")).Select(static topic => (Name(topic), topic.GetProperty("lastHourMessages").GetInt32()))
        );
    }

    [Fact]
    public async Task A_topic_is_unused_since_its_last_message_or_the_last_progress_of_a_group()
    {
        await node.CreateTopicAsync("idle-empty");
        await FillAsync("idle-read", daysOld: 9, count: 1);
        await FillAsync("idle-lately", daysOld: 2, count: 1);
        long last = await FillAsync("idle-long", daysOld: 5, count: 1);
        Assert.Equal(["idle-read", "idle-long", "idle-lately", "idle-empty"], (await ListAsync("idle")).Select(Name));

        await ConsumeAsync("idle-read");

        List<JsonElement> topics = await ListAsync("idle");
        Assert.Equal(["idle-long", "idle-lately", "idle-empty", "idle-read"], topics.Select(Name));
        Assert.Equal(last, topics[0].GetProperty("lastUsedMs").GetInt64());
        Assert.False(topics[2].TryGetProperty("lastUsedMs", out _));
    }

    private static string Name(JsonElement topic) => topic.GetProperty("name").GetString()!;

    /// <summary>The topics whose names begin like the order, page by page. Leaders that did not answer in time are asked again.</summary>
    private async Task<List<JsonElement>> ListAsync(string order)
    {
        List<JsonElement> topics = [];
        await Testing.Eventually.TrueAsync(
            async () =>
            {
                topics.Clear();
                for (string? token = string.Empty; token is not null; )
                {
                    JsonElement page = (
                        await node.SendAsync("GET", $"/v1/topic/stats?prefix={order}-&sort={order}&pageSize=2{token}")
                    ).Json;
                    if (page.GetProperty("unmeasured").GetInt32() > 0)
                    {
                        return false;
                    }

                    topics.AddRange(page.GetProperty("topics").EnumerateArray());
                    token = page.TryGetProperty("nextPageToken", out JsonElement next) ? $"&pageToken={next.GetString()}" : null;
                }

                return true;
            },
            "every leader has answered"
        );
        return topics;
    }

    /// <summary>Makes the topic, and answers the timestamp of its messages.</summary>
    private async Task<long> FillAsync(string topic, int daysOld, int count)
    {
        await node.CreateTopicAsync(topic, partitions: 2);
        DateTimeOffset timestamp = DateTimeOffset.UtcNow.AddDays(-daysOld);
        await using GoQueueClient client = GoQueueClient.Connect(node.Host.Addresses.Grpc.ToString());
        await using GoQueueProducer producer = client.CreateProducer();
        for (int i = 0; i < count; i++)
        {
            await producer.SendAsync(topic, new ProducerMessage { Value = "x"u8.ToArray(), Timestamp = timestamp });
        }

        return timestamp.ToUnixTimeMilliseconds();
    }

    private async Task ConsumeAsync(string topic)
    {
        JsonElement polled = (
            await node.SendAsync("POST", $"/v1/groups/{topic}/poll", $$"""{"topic":"{{topic}}","waitMs":30000}""")
        ).Json.GetProperty("messages");
        await node.SendAsync("POST", $"/v1/groups/{topic}/ack", $$"""{"receipts":["{{polled[0].GetProperty("receipt").GetString()}}"]}""");
    }
}
