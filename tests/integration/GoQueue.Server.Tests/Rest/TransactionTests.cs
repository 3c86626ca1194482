using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Transactions over REST, as a script uses them. What the port behind them does is tested where it is.</summary>
public sealed class TransactionTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static int number;
    private readonly TestNode node = fixture.Node;

    [Fact]
    public async Task Messages_are_read_once_their_transaction_is_committed_and_never_when_it_is_aborted()
    {
        string topic = await FreshTopicAsync();
        string aborted = await BeginAsync("a script");
        Assert.Equal(HttpStatusCode.OK, (await PublishAsync(aborted, topic, "never")).Status);
        Assert.Equal("aborted", (await EndAsync("abort", aborted)).Json.GetProperty("state").GetString());

        string committed = await BeginAsync("a script");
        RestAnswer published = await PublishAsync(committed, topic, "first");
        Assert.True(published.Json.GetProperty("durability").GetProperty("flushed").GetBoolean());
        await PublishAsync(committed, topic, "second");
        Assert.Empty(await ValuesAsync(topic, string.Empty));
        Assert.Contains("first", await ValuesAsync(topic, "?isolation=uncommitted"));

        RestAnswer first = await EndAsync("commit", committed);
        RestAnswer again = await EndAsync("commit", committed);

        Assert.Equal((HttpStatusCode.OK, "committed"), (first.Status, first.Json.GetProperty("state").GetString()));
        Assert.Equal((first.Status, first.Json.GetRawText()), (again.Status, again.Json.GetRawText()));
        Assert.Equal(["first", "second"], await ValuesAsync(topic, string.Empty));
        (await EndAsync("abort", committed)).IsRefused(HttpStatusCode.Conflict, "TRANSACTION_ENDED");
        (await PublishAsync(committed, topic, "late")).IsRefused(HttpStatusCode.Conflict, "TRANSACTION_ENDED");
    }

    [Fact]
    public async Task The_state_of_a_message_says_that_its_transaction_was_aborted()
    {
        string topic = await FreshTopicAsync();
        string transaction = await BeginAsync("given up");
        long offset = (await PublishAsync(transaction, topic, "never")).Json.GetProperty("offset").GetInt64();
        Assert.Equal("undecided", await StateAsync(offset));

        await EndAsync("abort", transaction);

        await Eventually.TrueAsync(async () => await StateAsync(offset) != "undecided", "the partition has the marker");
        Assert.Equal(("aborted", "missing"), (await StateAsync(offset), await StateAsync(offset + 1)));

        async Task<string?> StateAsync(long at) =>
            (await node.SendAsync("GET", $"/v1/topics/{topic}/partitions/0/messages/{at}/state")).Json.GetProperty("state").GetString();
    }

    [Fact]
    public async Task T4_a_publish_that_is_sent_again_with_its_id_is_in_the_transaction_once()
    {
        string topic = await FreshTopicAsync();
        string transaction = await BeginAsync("repeats");
        JsonElement[] answers = new JsonElement[3];
        for (int i = 0; i < 3; i++)
        {
            answers[i] = (
                await node.SendAsync(
                    "POST",
                    "/v1/transactions/publish",
                    $$"""{{{transaction}},"topic":"{{topic}}","value":"a","messageId":"invoice-1"}"""
                )
            ).Json;
        }

        await node.SendAsync(
            "POST",
            "/v1/transactions/publish",
            $$"""{{{transaction}},"topic":"{{topic}}","value":"b","messageId":"invoice-2"}"""
        );
        await EndAsync("commit", transaction);
        transaction = await BeginAsync("repeats");
        await node.SendAsync(
            "POST",
            "/v1/transactions/publish",
            $$"""{{{transaction}},"topic":"{{topic}}","value":"of the next","messageId":"invoice-1"}"""
        );
        await EndAsync("commit", transaction);

        Assert.Single(answers.Select(static answer => answer.GetProperty("offset").GetInt64()).Distinct());
        Assert.Equal([false, true, true], answers.Select(static answer => answer.TryGetProperty("duplicate", out _)));
        Assert.Equal(["a", "b", "of the next"], await ValuesAsync(topic, string.Empty));
    }

    [Theory]
    [InlineData("nack", "\"delayMs\":0", true)]
    [InlineData("reject", "\"reason\":\"no such customer\"", false)]
    public async Task What_is_said_of_a_message_counts_when_the_transaction_is_committed(string call, string more, bool comesAgain)
    {
        string topic = await FreshTopicAsync();
        string group = $"g{Interlocked.Increment(ref number)}";
        await node.SendAsync("POST", $"/v1/topics/{topic}/publish", """{"value":"poison"}""");
        foreach (string end in (string[])["abort", "commit"])
        {
            JsonElement message = (await PollAsync()).EnumerateArray().Single();
            Assert.Equal(end == "abort" ? 1 : 2, message.GetProperty("attempt").GetInt32());
            string transaction = await BeginAsync(group);
            RestAnswer said = await node.SendAsync(
                "POST",
                $"/v1/transactions/{call}",
                $$"""{{{transaction}},"group":"{{group}}","receipts":["{{message.GetProperty("receipt").GetString()}}"],{{more}}}"""
            );
            Assert.Equal(HttpStatusCode.OK, said.Status);
            await EndAsync(end, transaction);
        }

        if (comesAgain)
        {
            Assert.Equal(3, (await PollAsync()).EnumerateArray().Single().GetProperty("attempt").GetInt32());
            return;
        }

        await Eventually.TrueAsync(
            async () =>
                await node.SendAsync("GET", $"/v1/topics/{topic}.dlq/partitions/0/messages?offset=0") is { Status: HttpStatusCode.OK } read
                && read.Json.GetProperty("messages").GetArrayLength() == 1,
            "it is a dead letter"
        );

        async Task<JsonElement> PollAsync() =>
            (
                await node.SendAsync("POST", $"/v1/groups/{group}/poll", $$"""{"topic":"{{topic}}","start":"earliest","waitMs":10000}""")
            ).Json.GetProperty("messages");
    }

    [Fact]
    public async Task Open_transactions_are_listed_described_and_aborted_by_an_operator()
    {
        string topic = await FreshTopicAsync();
        string open = await BeginAsync("stuck");
        await PublishAsync(open, topic, "a");
        await node.SendAsync("POST", $"/v1/topics/{topic}/publish", """{"value":"behind it"}""");

        JsonElement listed = (await node.SendAsync("GET", "/v1/transactions"))
            .Json.GetProperty("transactions")
            .EnumerateArray()
            .Single(one => one.GetProperty("transactionalId").GetString() == "stuck");
        Assert.Equal(("ongoing", 60000), (listed.GetProperty("state").GetString(), listed.GetProperty("timeoutMs").GetInt32()));
        Assert.NotEmpty(listed.GetProperty("clientHost").GetString()!);
        Assert.True((await node.SendAsync("GET", "/v1/transactions/stats")).Json.GetProperty("open").GetInt32() >= 1);
        JsonElement blocked = Assert.Single(
            (await node.SendAsync("GET", "/v1/transactions/stuck")).Json.GetProperty("partitions").EnumerateArray()
        );
        Assert.Equal(
            (topic, 0, 2),
            (
                blocked.GetProperty("topic").GetString(),
                blocked.GetProperty("readableTo").GetInt64(),
                blocked.GetProperty("messagesBehind").GetInt64()
            )
        );

        // not the one that was looked at
        (await node.SendAsync("POST", "/v1/transactions/stuck/abort?epoch=30000")).IsRefused(
            HttpStatusCode.PreconditionFailed,
            "PRECONDITION_FAILED"
        );
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("POST", "/v1/transactions/stuck/abort")).Status);

        Assert.Equal(["behind it"], await ValuesAsync(topic, string.Empty));
        (await EndAsync("commit", open)).IsRefused(HttpStatusCode.Conflict, "TRANSACTION_ENDED");
        (await node.SendAsync("POST", "/v1/transactions/stuck/abort")).IsRefused(HttpStatusCode.Conflict, "TRANSACTION_ENDED");
        (await node.SendAsync("GET", "/v1/transactions/nobody")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TRANSACTION");
    }

    [Fact]
    public async Task Producers_get_identities_and_send_heartbeats()
    {
        JsonElement plain = (await node.SendAsync("POST", "/v1/producers/init", "{}")).Json;
        RestAnswer heard = await node.SendAsync("POST", $"/v1/producers/{plain.GetProperty("producerId")}/heartbeat", """{"epoch":0}""");
        Assert.Equal((HttpStatusCode.OK, 3000), (heard.Status, heard.Json.GetProperty("heartbeatMs").GetInt32()));

        RestAnswer made = await node.SendAsync("POST", "/v1/producers/init", """{"transactionalId":"with heartbeats","timeoutMs":10000}""");
        string topic = await FreshTopicAsync();
        string transaction = Named("with heartbeats", made.Json);
        Assert.Equal(
            HttpStatusCode.OK,
            (await node.SendAsync("POST", "/v1/transactions/add-partition", $$"""{{{transaction}},"topic":"{{topic}}"}""")).Status
        );
        heard = await node.SendAsync("POST", $"/v1/producers/{made.Json.GetProperty("producerId")}/heartbeat", """{"epoch":0}""");
        Assert.Equal("ongoing", heard.Json.GetProperty("state").GetString());
        (await node.SendAsync("POST", "/v1/producers/987654321/heartbeat", """{"epoch":0}""")).IsRefused(
            HttpStatusCode.Conflict,
            "UNKNOWN_PRODUCER"
        );
        Assert.Equal(HttpStatusCode.OK, (await EndAsync("commit", transaction)).Status);
    }

    [Fact]
    public async Task A_wrong_use_is_refused_with_what_to_do()
    {
        string topic = await FreshTopicAsync();
        string mine = await BeginAsync("mine");
        JsonElement other = (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"other"}""")).Json;

        (await PublishAsync(Named("mine", other), topic, "foreign")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TRANSACTION");
        (await PublishAsync("\"transactionalId\":\"nobody\",\"producerId\":987654321,\"epoch\":0", topic, "unknown")).IsRefused(
            HttpStatusCode.NotFound,
            "UNKNOWN_TRANSACTION"
        );
        (await PublishAsync(mine, "no-such-topic", "a")).IsRefused(HttpStatusCode.NotFound, "UNKNOWN_TOPIC");
        (await node.SendAsync("POST", "/v1/transactions/publish", """{"topic":"a","value":1}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "MALFORMED_REQUEST"
        );
        (await node.SendAsync("POST", "/v1/transactions/publish", $$"""{{{mine}},"topic":"{{topic}}","value":1,"epoch":0}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "MALFORMED_REQUEST"
        );
        (await node.SendAsync("POST", "/v1/transactions/begin", $$"""{"transactionalId":"{{new string('x', 10_000)}}"}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_ARGUMENT"
        );
        (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"a","timeoutMs":900001}""")).IsRefused(
            HttpStatusCode.BadRequest,
            "INVALID_ARGUMENT"
        );

        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"mine"}""")).Status);
        (await PublishAsync(mine, topic, "fenced")).IsRefused(HttpStatusCode.Conflict, "INVALID_PRODUCER_EPOCH");
    }

    /// <summary>The fields of the answer as they are, as a script sends them back with what it adds.</summary>
    private async Task<string> BeginAsync(string id) =>
        (await node.SendAsync("POST", "/v1/transactions/begin", $$"""{"transactionalId":"{{id}}"}""")).Json.GetRawText().Trim('{', '}');

    private static string Named(string id, JsonElement answer) =>
        $"\"transactionalId\":\"{id}\",\"producerId\":{answer.GetProperty("producerId")},\"epoch\":{answer.GetProperty("epoch")}";

    private Task<RestAnswer> PublishAsync(string transaction, string topic, string value) =>
        node.SendAsync("POST", "/v1/transactions/publish", $$"""{{{transaction}},"topic":"{{topic}}","value":"{{value}}"}""");

    private Task<RestAnswer> EndAsync(string how, string transaction) =>
        node.SendAsync("POST", $"/v1/transactions/{how}", $$"""{{{transaction}}}""");

    private async Task<string[]> ValuesAsync(string topic, string query) =>
        [
            .. (await node.ReadAsync(topic, query))
                .GetProperty("messages")
                .EnumerateArray()
                .Select(static message => message.GetProperty("value").GetString()!),
        ];

    private async Task<string> FreshTopicAsync()
    {
        string topic = $"transactions-{Interlocked.Increment(ref number)}";
        await node.CreateTopicAsync(topic, 1);
        return topic;
    }
}
