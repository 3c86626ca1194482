using System.Text.Json;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Transactions;
using GoQueue.Metadata.Transactions;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Access.Matrix;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Access;

/// <summary>Requests that combine the caller's own resources with an id of another tenant, which the access matrix does not send.</summary>
public sealed class TenantIsolationTests(TenantCluster cluster) : IClassFixture<TenantCluster>
{
    private SecureNode Node => cluster.Node;

    [Theory]
    [InlineData("/v1/groups/$group/ack", """{"receipts":["$receipt"]}""")]
    [InlineData("/v1/groups/$group/nack", """{"receipts":["$receipt"]}""")]
    [InlineData("/v1/groups/$group/reject", """{"receipts":["$receipt"]}""")]
    [InlineData("/v1/groups/$group/snooze", """{"receipts":["$receipt"],"delayMs":0}""")]
    [InlineData("/v1/groups/$group/visibility", """{"receipts":["$receipt"],"visibilityMs":0}""")]
    [InlineData(
        "/v1/transactions/ack",
        """{"transactionalId":"$transactionalId","producerId":$producer,"epoch":$epoch,"group":"$group","receipts":["$receipt"]}"""
    )]
    [InlineData("/goqueue.v1.Groups/Ack", """{"group":"$group","receipts":["$receipt"]}""")]
    [InlineData("/goqueue.v1.Groups/Nack", """{"group":"$group","receipts":["$receipt"]}""")]
    [InlineData("/goqueue.v1.Groups/Reject", """{"group":"$group","receipts":["$receipt"]}""")]
    [InlineData("/goqueue.v1.Groups/Snooze", """{"group":"$group","receipts":["$receipt"]}""")]
    [InlineData("/goqueue.v1.Groups/SetVisibility", """{"group":"$group","receipts":["$receipt"]}""")]
    [Trait("Speed", "Slow")]
    public async Task Settling_requires_the_right_to_the_topic_of_each_receipt(string path, string body)
    {
        await using Scene own = await cluster.DefaultScene().WithAsync("receipt", "producer");
        await using Scene foreign = await cluster.AcmeScene().WithAsync("receipt");
        await DenyConsumeAsync("default-producer-consumer", own["topic"]);

        Assert.Equal(Reply.Denied, (await SettleAsync(cluster.Keys[Roles.ProducerAndConsumer], own["receipt"])).Error);
        Reply across = await SettleAsync(cluster.Outsider, foreign["receipt"]);
        Assert.Equal(Reply.Denied, across.Error);
        Assert.DoesNotContain(foreign["topic"], across.Text, StringComparison.Ordinal);
        Assert.Null((await SettleAsync(cluster.Outsider, own["receipt"])).Error);

        Task<Reply> SettleAsync(string key, string receipt)
        {
            string json = Request.Expand(body, name => name == "receipt" ? receipt : own[name]);
            Request request = path.StartsWith("/v1/", StringComparison.Ordinal)
                ? new RestRequest("POST", Request.Expand(path, name => own[name]), json)
                : new GrpcRequest(path, json);
            return request.SendAsync(Node, key);
        }
    }

    [Fact]
    public async Task The_partitions_in_a_REST_heartbeat_and_commit_are_those_of_the_tenant()
    {
        await using Scene scene = await cluster.AcmeScene().WithAsync("member");
        string path = $"/v1/groups/{scene["memberGroup"]}";
        const string Heartbeat = """{"member":"$member","epoch":$memberEpoch,"owned":[{"topic":"$topic","partition":0}]}""";
        const string Commit = """{"member":"$member","epoch":$memberEpoch,"offsets":[{"topic":"$topic","partition":0,"offset":3}]}""";

        await new RestRequest("POST", $"{path}/heartbeat", Request.Expand(Heartbeat, name => scene[name])).RunAsync(
            Node,
            cluster.AcmeAdmin
        );
        await new RestRequest("POST", $"{path}/commit", Request.Expand(Commit, name => scene[name])).RunAsync(Node, cluster.AcmeAdmin);

        JsonElement group = await new RestRequest("GET", path).RunAsync(Node, cluster.AcmeAdmin);
        Assert.Equal(3, group.GetProperty("partitions")[0].GetProperty("committed").GetInt64());
    }

    [Fact]
    public async Task The_list_of_leases_has_receipts_only_for_topics_that_the_caller_may_consume()
    {
        await using Scene scene = await cluster.DefaultScene().WithAsync("receipt");
        await DenyConsumeAsync("default-consumer", scene["topic"]);
        RestRequest leases = new("GET", $"/v1/groups/{scene["group"]}/leases");

        Assert.Contains(scene["receipt"], (await leases.SendAsync(Node, cluster.Outsider)).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(
            scene["receipt"],
            (await leases.SendAsync(Node, cluster.Keys[Roles.Consumer])).Text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_Kafka_share_consumer_cannot_acknowledge_after_losing_the_right_to_the_topic()
    {
        await using Scene scene = await cluster.DefaultScene().WithAsync("topic", "newGroup");
        using KafkaWire wire = await KafkaCall.ConnectAsync(Node, cluster.Keys[Roles.Consumer]);
        Assert.Null((await KafkaCalls.ShareFetch(scene["newGroup"], scene["topicId"]).SendAsync(wire)).Error);
        await DenyConsumeAsync("default-consumer", scene["topic"]);

        Assert.Equal("UnknownTopicId", (await KafkaCalls.ShareAcknowledge(scene["newGroup"], scene["topicId"]).SendAsync(wire)).Error);
        JsonElement group = await cluster.AsAdminAsync("GET", $"/v1/groups/{scene["newGroup"]}");
        Assert.Equal(4, group.GetProperty("partitions")[0].GetProperty("lag").GetInt64());
    }

    [Fact]
    public async Task A_Kafka_offset_commit_cannot_join_the_transaction_of_another_tenant()
    {
        await using Scene own = await cluster.DefaultScene().WithAsync("idleGroup", "transactionalId");
        await using Scene foreign = await cluster.AcmeScene().WithAsync("producer");
        string before = foreign.State();

        Assert.Equal("InvalidProducerIdMapping", (await CommitAsync(foreign)).Error);
        Assert.Equal(before, foreign.State());
        Assert.Null((await CommitAsync(own)).Error);

        Task<Reply> CommitAsync(Scene of) =>
            KafkaCall
                .Of<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
                    new()
                    {
                        TransactionalId = own["transactionalId"],
                        Group = own["idleGroup"],
                        Producer = KafkaCalls.Number(of["producer"]),
                        Epoch = (short)KafkaCalls.Number(of["epoch"]),
                        Topics = [new() { Name = own["topic"], Partitions = [new() { Offset = 1 }] }],
                    },
                    version: 4
                )
                .SendAsync(Node, cluster.Outsider);
    }

    [Fact]
    public async Task A_Kafka_batch_is_written_only_into_the_transaction_that_the_request_names()
    {
        await using Scene scene = await cluster.DefaultScene().WithAsync("topic", "producer");
        await cluster.AsAdminAsync(
            "POST",
            "/v1/transactions/add-partition",
            Request.Expand("""{"transactionalId":"$transactionalId","producerId":$producer,"epoch":$epoch,"topic":"$topic"}""", name =>
                scene[name]
            )
        );

        Assert.Equal("InvalidProducerIdMapping", (await ProduceAsync("another")).Error);
        Assert.Null((await ProduceAsync(scene["transactionalId"])).Error);

        Task<Reply> ProduceAsync(string transactionalId)
        {
            byte[] batch = KafkaCalls.Batch(KafkaCalls.Number(scene["producer"]), (short)KafkaCalls.Number(scene["epoch"]));
            ProduceRequest request = new()
            {
                TransactionalId = transactionalId,
                Acks = -1,
                Topics = [new() { Name = scene["topic"], Partitions = [new() { Records = new(batch) }] }],
            };
            return KafkaCall.Of<ProduceRequest, ProduceResponse>(request, version: 11).SendAsync(Node, cluster.Outsider);
        }
    }

    [Fact]
    public async Task An_abort_with_a_guessed_producer_id_does_not_end_a_transaction_that_is_just_beginning()
    {
        BrokerPorts broker = Node.Node.Host.Services.GetRequiredService<BrokerPorts>();
        TransactionReference guessed = new("beta/guess", new ProducerIdentity(broker.Image.NextProducerId, 0));

        Task<Core.Result<TransactionImage>> begin = broker
            .Api.Transactions.BeginAsync(new BeginRequest("acme/new", null, ""), default)
            .AsTask();
        Core.Result<ProducerIdentity> abort = await broker.Api.Transactions.EndAsync(guessed, isCommit: false, default);

        Assert.Equal(guessed.Producer.Id, (await begin).Value.ProducerId);
        Assert.Equal(Core.ErrorCode.UnknownTransaction, abort.Error.Code);
        Assert.Equal(default, await broker.Api.Transactions.CheckAsync(guessed with { TransactionalId = "acme/new" }, default));
    }

    [Fact]
    public async Task The_transactions_that_move_dead_letters_are_for_admins_only()
    {
        await using Scene scene = await cluster.AcmeScene().WithAsync("deadLetters");
        string id = $"goqueue.dead-letters/{scene["topicId"]}/0";
        GrpcRequest describe = new("/goqueue.v1.Transactions/Describe", $$"""{"transactionalId":"{{id}}"}""");

        Assert.Null((await describe.SendAsync(Node, Node.AdminKey)).Error);
        Assert.Equal(Reply.Denied, (await describe.SendAsync(Node, cluster.Outsider)).Error);
        Assert.Equal(
            Reply.Denied,
            (await (describe with { Method = "/goqueue.v1.Transactions/Cancel" }).SendAsync(Node, cluster.Outsider)).Error
        );
    }

    [Fact]
    public async Task A_Kafka_subscription_selects_no_topic_of_another_tenant()
    {
        await using Scene acme = await cluster.AcmeScene().WithAsync("topic");
        using KafkaWire beta = await KafkaCall.ConnectAsync(Node, cluster.BetaAdmin);
        using KafkaWire outsider = await KafkaCall.ConnectAsync(Node, cluster.Outsider);
        string[] topics = [acme["topic"], acme.Qualified("topic")];
        string pattern = $".*{acme["topic"]}";

        Assert.Equal(0, (await beta.SubscribeAsync("one", topics, pattern)).CountPartitions());
        Assert.Equal(0, (await outsider.SubscribeAsync("one", null, pattern)).CountPartitions());
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await outsider.SubscribeAsync("two", topics)).Error);
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await outsider.JoinAsync(topics)).Error);
    }

    [Fact]
    public async Task A_forged_dead_letter_is_not_redriven_into_another_tenant()
    {
        await using Scene acme = await cluster.AcmeScene().WithAsync("deadLetters");
        await using Scene beta = await new Scene(Node, cluster.BetaAdmin, "beta/").WithAsync("topic");
        string forged = $$$"""{"value":"a","headers":{"goqueue-dlq-source":"{{{beta.Qualified("topic")}}}/0/0"}}""";
        await new RestRequest("POST", $"/v1/topics/{acme["deadLetters"]}/publish", forged).RunAsync(Node, cluster.AcmeAdmin);

        JsonElement plan = await cluster.AsAdminAsync("POST", "/v1/redrives", $$"""{"topic":"{{acme.Qualified("deadLetters")}}"}""");

        Assert.Equal(acme.Qualified("topic"), Assert.Single(plan.GetProperty("targets").EnumerateArray()).GetProperty("topic").GetString());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_plans_of_one_tenant_do_not_evict_the_plan_of_another()
    {
        await using Scene quiet = await cluster.DefaultScene().WithAsync("redrive");
        await using Scene busy = await cluster.AcmeScene().WithAsync("deadLetters");
        RestRequest plan = new("POST", "/v1/redrives", $$"""{"topic":"{{busy["deadLetters"]}}"}""");
        await Parallel.ForAsync(0, Metadata.Jobs.JobImage.MaxCount - 20, async (_, _) => await plan.RunAsync(Node, cluster.AcmeAdmin));
        for (int i = 0; i < 25; i++)
        {
            await plan.RunAsync(Node, cluster.AcmeAdmin);
        }

        Assert.Equal("planned", (await cluster.AsAdminAsync("GET", $"/v1/redrives/{quiet["redrive"]}")).GetProperty("state").GetString());
    }

    [Fact]
    public async Task An_operator_sees_the_partitions_of_other_tenants_under_an_alias_and_can_use_it()
    {
        await using Scene scene = await cluster.AcmeScene().WithAsync("topic");
        await using Scene next = await cluster.AcmeScene().WithAsync("topic");
        string key = cluster.Keys[Roles.Operator];
        string alias = $"~{scene["topicId"]}";

        List<string?> seen = [];
        for (string? token = string.Empty; token is not null; )
        {
            string query = token.Length == 0 ? string.Empty : $"&pageToken={token}";
            JsonElement page = await new RestRequest("GET", $"/v1/admin/partitions?pageSize=1{query}").RunAsync(Node, key);
            Assert.DoesNotContain("acme", page.ToString(), StringComparison.Ordinal);
            seen.Add(page.GetProperty("partitions")[0].GetProperty("topic").GetString());
            token = page.TryGetProperty("nextPageToken", out JsonElement more) && more.GetString() is { Length: > 0 } text ? text : null;
        }

        Assert.Equal((1, 1), (seen.Count(name => name == alias), seen.Count(name => name == $"~{next["topicId"]}")));
        JsonElement one = await new RestRequest("GET", $"/v1/admin/partitions?topic={alias}").RunAsync(Node, key);
        Assert.Equal(alias, Assert.Single(one.GetProperty("partitions").EnumerateArray()).GetProperty("topic").GetString());
        Assert.Contains(
            scene.Qualified("topic"),
            (await cluster.AsAdminAsync("GET", "/v1/admin/partitions")).ToString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_dry_run_plan_shows_the_topic_of_another_tenant_under_its_alias()
    {
        await using Scene foreign = await cluster.AcmeScene().WithAsync("topic");
        await using Scene own = await cluster.DefaultScene().WithAsync("producer");
        await cluster.AsAdminAsync(
            "POST",
            "/v1/transactions/add-partition",
            Request.Expand("""{"transactionalId":"$transactionalId","producerId":$producer,"epoch":$epoch,"topic":"$topic"}""", name =>
                name == "topic" ? foreign.Qualified(name) : own[name]
            )
        );

        RestRequest dryRun = new("POST", $"/v1/transactions/{own["transactionalId"]}/abort?dryRun=true", "{}");
        string plan = (await dryRun.RunAsync(Node, cluster.Keys[Roles.Operator])).ToString();

        Assert.Contains($"~{foreign["topicId"]}/0", plan, StringComparison.Ordinal);
        Assert.DoesNotContain("acme", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operator_does_not_see_the_connections_of_other_tenants()
    {
        using KafkaWire wire = await KafkaCall.ConnectAsync(Node, cluster.BetaAdmin);
        RestRequest list = new("GET", "/v1/admin/connections");
        await Eventually.TrueAsync(
            async () => (await list.SendAsync(Node, Node.AdminKey)).Text.Contains("beta-admin", StringComparison.Ordinal),
            "beta connects"
        );

        Assert.DoesNotContain("beta-admin", (await list.RunAsync(Node, cluster.Keys[Roles.Operator])).ToString(), StringComparison.Ordinal);
    }

    private Task<JsonElement> DenyConsumeAsync(string user, string topic) =>
        cluster.AsAdminAsync(
            "POST",
            "/v1/admin/acls",
            $$"""{"rules":[{"user":"{{user}}","deny":true,"actions":["consume"],"resource":"topic","name":"{{topic}}"}]}"""
        );
}
