using System.Net;
using System.Text.Json;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Transactions;
using GoQueue.Server.Tests.Access;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class OffsetCommitTests
{
    [Fact]
    public async Task The_last_commit_wins_and_keeps_its_metadata()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);

        foreach (long offset in new[] { 8, 3, long.MaxValue, -5, 0 })
        {
            Assert.Equal(KafkaError.None, await client.CommitAsync(offset, ("assigned", -1), metadata: "état"));
            OffsetFetchResponse.Partition committed = await client.CommittedAsync();
            Assert.Equal((offset, 7, "état"), (committed.Offset, committed.LeaderEpoch, committed.Note));
        }

        Assert.Equal(KafkaError.OffsetMetadataTooLarge, await client.CommitAsync(1, metadata: new string('x', 4097)));
        OffsetFetchResponse.Partition missing = await client.CommittedAsync(topic: "missing");
        Assert.Equal((-1, KafkaError.None), (missing.Offset, missing.Error));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Commits_resets_and_deletions_are_visible_natively_and_take_no_offsets()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        for (int i = 0; i < 3; i++)
        {
            await PublishAsync(node);
            await client.CommitAsync(i);
        }

        Assert.Equal((2, 3, 1), await DescribeAsync(node));
        await node.SendAsync("POST", "/v1/groups/billing/reset-offsets", """{"topic":"orders","to":"earliest"}""");
        Assert.Equal(0, (await client.CommittedAsync()).Offset);
        await node.SendAsync("DELETE", "/v1/groups/billing");
        Assert.Equal(-1, (await client.CommittedAsync()).Offset);
        await PublishAsync(node);
        await client.CommitAsync(1000);
        Assert.Equal((4, 4, 0), await DescribeAsync(node));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Native_and_Kafka_commits_continue_from_each_other()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        await Task.WhenAll(PublishAsync(node), PublishAsync(node), PublishAsync(node), PublishAsync(node));

        Assert.Equal(3, await CommitNativelyAsync(3));
        await client.CommitAsync(1);
        Assert.Equal((1, 4, 3), await DescribeAsync(node));
        Assert.Equal(1, await CommitNativelyAsync(0)); // a native commit only moves forward
        Assert.Equal(2, await CommitNativelyAsync(2));

        await client.CommitAsync(1);
        JsonElement member = (await node.SendAsync("POST", "/v1/groups/billing/join", """{"topics":["orders"]}""")).Json;
        JsonElement polled = (
            await node.SendAsync(
                "POST",
                "/v1/groups/billing/poll",
                $$"""{"member":"{{member.GetProperty("member")}}","epoch":{{member.GetProperty("epoch")}}}"""
            )
        ).Json;
        Assert.Equal(1, polled.GetProperty("messages")[0].GetProperty("offset").GetInt64());

        async Task<long> CommitNativelyAsync(int offset)
        {
            await node.SendAsync(
                "POST",
                "/v1/groups/billing/commit",
                $$"""{"offsets":[{"topic":"orders","partition":0,"offset":{{offset}}}]}"""
            );
            return (await client.CommittedAsync()).Offset;
        }
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("commit", false, 5)]
    [InlineData("commit", true, 2)]
    [InlineData("abort", false, -1)]
    public async Task A_transactional_commit_takes_effect_with_its_transaction(string end, bool isOverwritten, long expected)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        JsonElement begun = (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"copy"}""")).Json;
        await client.AskAsync<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
            ApiKey.TxnOffsetCommit,
            5,
            new()
            {
                TransactionalId = "copy",
                Group = "billing",
                Producer = begun.GetProperty("producerId").GetInt64(),
                Epoch = begun.GetProperty("epoch").GetInt16(),
                Topics = [new() { Name = "orders", Partitions = [new() { Offset = 5 }] }],
            }
        );
        if (isOverwritten)
        {
            await client.CommitAsync(2);
        }

        Assert.Equal(KafkaError.UnstableOffsetCommit, (await client.CommittedAsync()).Error);
        await node.SendAsync("POST", $"/v1/transactions/{end}", begun.GetRawText());

        OffsetFetchResponse.Partition committed = await client.CommittedAsync();
        Assert.Equal((expected, KafkaError.None), (committed.Offset, committed.Error));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Offsets_of_an_active_group_can_be_deleted_unless_it_subscribes_to_the_topic()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        await client.CommitAsync(1);
        KafkaCall delete = KafkaCall.Of<OffsetDeleteRequest, OffsetDeleteResponse>(
            new() { Group = "billing", Topics = [new() { Name = "orders", Partitions = [new()] }] }
        );

        JoinGroupResponse joined = await client.JoinAsync(["orders"]);
        Assert.Equal("GroupSubscribedToTopic", (await delete.SendAsync(client)).Error);
        await client.JoinAsync(["other"], joined.MemberId);
        Assert.Null((await delete.SendAsync(client)).Error);
        Assert.Equal(-1, (await client.CommittedAsync()).Offset);
    }

    [Fact]
    public async Task Every_group_id_names_a_group_of_its_own()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);
        string[] ids = ["app", "App", "a/b", "A/b", "a~2Fb", "a%2Fb", "..", " ", "注文😀", new('x', 300), new('é', 9000), new('é', 9001)];
        foreach ((int i, string id) in ids.Index())
        {
            Assert.Equal(KafkaError.None, await client.CommitAsync(i, group: id));
        }

        foreach ((int i, string id) in ids.Index())
        {
            Assert.Equal(i, (await client.CommittedAsync(id)).Offset);
        }

        ListGroupsResponse listed = await client.AskAsync<ListGroupsRequest, ListGroupsResponse>(
            ApiKey.ListGroups,
            5,
            new() { States = ["EMPTY"] }
        );
        Assert.Equal(ids[^2..], ids.Except(listed.Groups.Select(static group => group.Name)));
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("GET", "/v1/groups/a~2Fb")).Status);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Acls_match_group_ids_and_an_id_does_not_reach_another_tenant()
    {
        await using SecureNode secure = await SecureNode.StartAsync("kafka-port=0");
        await secure.SendAsync(secure.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        await secure.SendAsync(secure.AdminKey, "POST", "/v1/tenants", """{"name":"team"}""");
        string key = await secure.CreateKeyAsync("ada");
        await secure.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"topic","name":"orders"}""");
        await secure.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"group","name":"a:b"}""");
        await secure.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"group","name":"te*"}""");
        await secure.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"group","name":"Test:x"}""");
        await secure.AddRuleAsync("""{"user":"ada","actions":["consume"],"resource":"group","name":"test:x","deny":true}""");
        using KafkaWire client = await KafkaCall.ConnectAsync(secure, key);

        foreach (string allowed in new[] { "a:b", "test/x", "Test:x" })
        {
            Assert.Equal(KafkaError.None, await client.CommitAsync(1, group: allowed));
        }

        foreach (string denied in new[] { "A:b", "team/x", "test:x" })
        {
            Assert.Equal(KafkaError.GroupAuthorizationFailed, await client.CommitAsync(1, group: denied));
        }
    }

    private static async Task PublishAsync(TestNode node) => await node.SendAsync("POST", "/v1/topics/orders/publish", """{"value":"a"}""");

    private static async Task<(long Committed, long End, long Lag)> DescribeAsync(TestNode node)
    {
        JsonElement partition = (await node.SendAsync("GET", "/v1/groups/billing")).Json.GetProperty("partitions")[0];
        return (
            partition.GetProperty("committed").GetInt64(),
            partition.GetProperty("end").GetInt64(),
            partition.GetProperty("lag").GetInt64()
        );
    }
}
