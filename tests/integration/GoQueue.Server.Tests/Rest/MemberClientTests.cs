using System.Text.Json;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Kafka;

namespace GoQueue.Server.Tests.Rest;

/// <summary>A group shows where each member runs, and with which client.</summary>
[Trait("Speed", "Slow")]
public sealed class MemberClientTests
{
    [Fact]
    public async Task A_member_is_shown_with_its_user_agent_as_far_as_that_can_be_shown()
    {
        await using TestNode node = await TestNode.StartAsync();
        await node.CreateTopicAsync("orders");
        (string? Said, string? Shown)[] cases =
        [
            (null, null),
            ("curl/8.5.0", "curl/8.5.0"),
            ("shop/2 (linux;\tx64)", "shop/2 (linux;?x64)"),
            (new string('x', 500), new string('x', 100)),
        ];
        foreach ((int index, (string? said, string? shown)) in cases.Index())
        {
            node.Http.DefaultRequestHeaders.Remove("user-agent");
            Assert.True(said is null || node.Http.DefaultRequestHeaders.TryAddWithoutValidation("user-agent", said));
            await node.SendAsync("POST", $"/v1/groups/g{index}/join", """{"topics":["orders"]}""");

            JsonElement member = await MemberAsync(node, $"g{index}");
            Assert.Equal(("127.0.0.1", shown), (member.GetProperty("clientHost").GetString(), member.GetProperty("client").GetString()));
        }
    }

    [Fact]
    public async Task A_Kafka_consumer_is_shown_with_the_library_that_it_named_first()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders");
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await client.AskAsync<ApiVersionsRequest, ApiVersionsResponse>(
            ApiKey.ApiVersions,
            3,
            new ApiVersionsRequest { Software = "librdkafka", SoftwareVersion = "2.8.0" }
        );

        ConsumerGroupHeartbeatResponse joined = await client.AskAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            ApiKey.ConsumerGroupHeartbeat,
            1,
            new ConsumerGroupHeartbeatRequest
            {
                Group = "billing",
                MemberId = "first",
                RebalanceMillis = 30_000,
                Topics = ["orders"],
                Owned = [],
            }
        );

        Assert.Equal(KafkaError.None, joined.Error);
        Assert.Equal("librdkafka/2.8.0", (await MemberAsync(node, "billing")).GetProperty("client").GetString());
    }

    private static async Task<JsonElement> MemberAsync(TestNode node, string group) =>
        Assert.Single((await node.SendAsync("GET", $"/v1/groups/{group}")).Json.GetProperty("members").EnumerateArray());
}
