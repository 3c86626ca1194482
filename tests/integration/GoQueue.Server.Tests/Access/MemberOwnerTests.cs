using System.Text.Json;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Shares;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Kafka;

namespace GoQueue.Server.Tests.Access;

/// <summary>A group member belongs to the user that joined. The access matrix covers the remaining calls that name a member.</summary>
public sealed class MemberOwnerTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private SecureNode Node => cluster.Node;

    [Fact]
    public async Task Only_the_owner_polls_commits_and_joins_as_a_member()
    {
        string owner = await Node.CreateKeyAsync("owner", "producer", "consumer");
        string other = cluster.Keys[Roles.ProducerAndConsumer];
        await using Scene scene = await cluster.DefaultScene(owner).WithAsync("member", "transactionalId", "newGroup");
        const string Offsets = """ "offsets":[{"topic":"$topic","partition":0,"offset":1}]""";
        const string Member = """ "member":"$member","epoch":$memberEpoch""";
        Request join = Rest("/v1/groups/$newGroup/join", """{"topics":["$topic"],"joinId":"first"}""");
        Assert.Null((await join.SendAsync(Node, owner)).Error);
        Request[] requests =
        [
            join,
            Rest("/v1/groups/$memberGroup/poll", $"{{{Member}}}"),
            Rest("/v1/groups/$memberGroup/commit", $"{{{Member},{Offsets}}}"),
            new GrpcRequest("/goqueue.v1.Groups/Poll", Expand($$"""{"group":"$memberGroup",{{Member}}}""")),
            new GrpcRequest("/goqueue.v1.Groups/Commit", Expand($$"""{"group":"$memberGroup",{{Member}},{{Offsets}}}""")),
            Rest(
                "/v1/transactions/offsets",
                $$"""
                {"transactionalId":"$transactionalId","producerId":$producer,"epoch":$epoch,"group":"$memberGroup",
                "member":"$member","memberEpoch":$memberEpoch,{{Offsets}}}
                """
            ),
        ];

        foreach (Request request in requests)
        {
            Assert.Equal(Reply.Denied, (await request.SendAsync(Node, other)).Error);
            Assert.Null((await request.SendAsync(Node, owner)).Error);
        }

        string Expand(string text) => Request.Expand(text, name => scene[name]);

        RestRequest Rest(string path, string body) => new("POST", Expand(path), Expand(body));
    }

    [Fact]
    public async Task The_owner_leaves_and_replaces_its_member_after_a_topic_is_denied()
    {
        await using Scene scene = await cluster.DefaultScene().WithAsync("topic", "newTopic", "newGroup");
        string key = await Node.CreateKeyAsync("demoted", "consumer");
        await cluster.AsAdminAsync("POST", "/v1/topics", $$"""{"name":"{{scene["newTopic"]}}","partitions":1}""");
        string leaving = await JoinAsync("topic", "leaving");
        await JoinAsync("topic", "staying");
        await JoinAsync("topic", "kafka");
        await Node.AddRuleAsync($$"""{"user":"demoted","deny":true,"actions":["all"],"resource":"topic","name":"{{scene["topic"]}}"}""");

        await new RestRequest("POST", $"/v1/groups/{scene["newGroup"]}/leave", $$"""{"member":"{{leaving}}"}""").RunAsync(Node, key);
        await JoinAsync("newTopic", "staying");
        Assert.Null((await Heartbeat(scene["newGroup"], "kafka", -1).SendAsync(Node, key)).Error);

        JsonElement members = (await cluster.AsAdminAsync("GET", $"/v1/groups/{scene["newGroup"]}")).GetProperty("members");
        Assert.Equal(scene["newTopic"], Assert.Single(members.EnumerateArray()).GetProperty("topics")[0].GetString());

        async Task<string> JoinAsync(string topic, string id)
        {
            RestRequest join = new(
                "POST",
                $"/v1/groups/{scene["newGroup"]}/join",
                $$"""{"topics":["{{scene[topic]}}"],"joinId":"{{id}}"}"""
            );
            return (await join.RunAsync(Node, key)).GetProperty("member").GetString()!;
        }
    }

    [Fact]
    public async Task Another_user_cannot_act_as_a_classic_member()
    {
        await cluster.AsAdminAsync("POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        using KafkaWire owner = await KafkaCall.ConnectAsync(Node, cluster.Keys[Roles.Consumer]);
        using KafkaWire other = await KafkaCall.ConnectAsync(Node, cluster.Keys[Roles.ProducerAndConsumer]);
        JoinGroupResponse joined = await owner.JoinAsync(["orders"]);
        (string, byte[]) assignment = (joined.MemberId, KafkaGroupRequests.AssignmentOf("orders", 0));

        foreach (
            (KafkaWire client, KafkaError expected) in new[] { (other, KafkaError.GroupAuthorizationFailed), (owner, KafkaError.None) }
        )
        {
            Assert.Equal(expected, (await client.SyncAsync(joined, assignment)).Error);
            Assert.Equal(expected, (await client.HeartbeatAsync(joined)).Error);
            Assert.Equal(expected, await client.CommitAsync(0, (joined.MemberId, joined.Generation)));
            Assert.Equal(expected, (await client.JoinAsync(["orders"], joined.MemberId)).Error);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task Another_user_cannot_send_the_heartbeats_of_a_consumer_or_share_member(bool isShared)
    {
        await using Scene scene = await cluster.DefaultScene().WithAsync("topic", "newGroup");
        string owner = cluster.Keys[Roles.Consumer];
        Assert.Null((await Beat(0).SendAsync(Node, owner)).Error);

        foreach (int epoch in (int[])[1, 0, -1])
        {
            Assert.Equal(Reply.Denied, (await Beat(epoch).SendAsync(Node, cluster.Keys[Roles.ProducerAndConsumer])).Error);
            Assert.Null((await Beat(epoch).SendAsync(Node, owner)).Error);
        }

        KafkaCall Beat(int epoch) =>
            isShared
                ? KafkaCall.Of<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
                    new()
                    {
                        Group = scene["newGroup"],
                        MemberId = "one",
                        Epoch = epoch,
                        Topics = [scene["topic"]],
                    }
                )
                : Heartbeat(scene["newGroup"], "one", epoch, [scene["topic"]]);
    }

    [Fact]
    public async Task Another_user_cannot_use_or_replace_a_share_session()
    {
        using KafkaWire owner = await KafkaCall.ConnectAsync(Node, cluster.Keys[Roles.Consumer]);
        using KafkaWire other = await KafkaCall.ConnectAsync(Node, cluster.Keys[Roles.ProducerAndConsumer]);
        Assert.Null((await Fetch(0).SendAsync(owner)).Error);
        Assert.Null((await Fetch(1).SendAsync(owner)).Error);

        Assert.Equal(nameof(KafkaError.ShareSessionNotFound), (await Fetch(2).SendAsync(other)).Error);
        Assert.Null((await Fetch(0).SendAsync(other)).Error);
        Assert.Null((await Fetch(2).SendAsync(owner)).Error);

        static KafkaCall Fetch(int epoch) =>
            KafkaCall.Of<ShareFetchRequest, ShareFetchResponse>(
                new()
                {
                    Group = "sessions",
                    MemberId = "one",
                    Epoch = epoch,
                }
            );
    }

    private static KafkaCall Heartbeat(string group, string member, int epoch, string[]? topics = null) =>
        KafkaCall.Of<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            new()
            {
                Group = group,
                MemberId = member,
                Epoch = epoch,
                Topics = topics,
            }
        );
}
