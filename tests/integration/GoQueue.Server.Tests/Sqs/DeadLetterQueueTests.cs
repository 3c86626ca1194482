using System.Text.Json.Nodes;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>Redrive policies and move tasks.</summary>
public sealed class DeadLetterQueueTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SqsClient Sqs => node.Client;

    [Theory]
    [InlineData("", null)]
    [InlineData(".fifo", "g")]
    [Trait("Speed", "Slow")]
    public async Task A_message_moves_after_its_last_receive_and_a_task_moves_it_back(string suffix, string? group)
    {
        string dead = await Sqs.CreateAsync($"dead{suffix}");
        string queue = await Sqs.CreateAsync($"source{suffix}", ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 2)));
        string id = await Sqs.SendAsync(queue, "a", group);
        Assert.Single(await Sqs.ReceiveAsync(queue, visibility: 0));
        Assert.Single(await Sqs.ReceiveAsync(queue, visibility: 1));

        SqsMessage letter = Assert.Single(await Sqs.ReceiveAsync(dead, visibility: 0));

        Assert.Equal((id, "3"), (letter.Id, letter.Receives));
        Assert.Equal(SqsClient.ArnOf(queue), (string?)letter.Json["Attributes"]!["DeadLetterQueueSourceArn"]);
        await Sqs.WaitForCountsAsync(queue, "0/0/0");
        JsonNode task = await MoveAsync(dead);
        Assert.Equal(("COMPLETED", 1), ((string?)task["Status"], (int)task["ApproximateNumberOfMessagesMoved"]!));
        SqsMessage moved = Assert.Single(await Sqs.ReceiveAsync(queue));
        Assert.Equal(("a", "1"), (moved.Body, moved.Receives));
        await Sqs.WaitForCountsAsync(dead, "0/0/0");
    }

    [Fact]
    public async Task A_task_that_leaves_messages_behind_is_not_reported_as_completed()
    {
        string dead = await Sqs.CreateAsync("direct");
        await Sqs.CreateAsync("direct-source", ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 1)));
        await Sqs.SendAsync(dead, "has no source");

        JsonNode task = await MoveAsync(dead);

        Assert.Equal(("FAILED", "CouldNotDetermineMessageSource"), ((string?)task["Status"], (string?)task["FailureReason"]));
        await Sqs.WaitForCountsAsync(dead, "1/0/0");
    }

    [Theory]
    [InlineData("", null)]
    [InlineData(".fifo", "g")]
    public async Task A_lowered_limit_allows_no_further_receive(string suffix, string? group)
    {
        string dead = await Sqs.CreateAsync("lowered-dead" + suffix);
        string queue = await Sqs.CreateAsync("lowered" + suffix, ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 5)));
        await Sqs.SendAsync(queue, "failed", group);
        SqsMessage first = Assert.Single(await Sqs.ReceiveAsync(queue, visibility: 0));
        await Sqs.SendAsync(queue, "new", group);

        await Sqs.CallAsync(
            "SetQueueAttributes",
            new { QueueUrl = queue, Attributes = new { RedrivePolicy = SqsClient.RedrivePolicy(dead, 1) } }
        );

        Assert.Equal("new", Assert.Single(await Sqs.ReceiveAsync(queue)).Body);
        SqsMessage moved = Assert.Single(await Sqs.ReceiveAsync(dead));
        Assert.Equal(("failed", "2", FirstReceiveOf(first)), (moved.Body, moved.Receives, FirstReceiveOf(moved)));

        static string? FirstReceiveOf(SqsMessage message) => (string?)message.Json["Attributes"]!["ApproximateFirstReceiveTimestamp"];
    }

    [Fact]
    public async Task Messages_stay_in_a_queue_whose_dead_letter_queue_is_deleted()
    {
        string dead = await Sqs.CreateAsync("deleted");
        string queue = await Sqs.CreateAsync("deleted-source", ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 1)));
        await Sqs.CallAsync("DeleteQueue", new { QueueUrl = dead });
        await Sqs.Node.SendAsync("POST", "/v1/topics", """{"name":"deleted"}"""); // SQS clients cannot read it
        await Sqs.SendAsync(queue, "a");

        for (int receives = 1; receives <= 3; receives++)
        {
            Assert.Equal($"{receives}", Assert.Single(await Sqs.ReceiveAsync(queue, visibility: 0)).Receives);
        }
    }

    [Fact]
    public async Task A_message_of_the_largest_size_is_dead_lettered()
    {
        string dead = await Sqs.CreateAsync("large", ("MaximumMessageSize", "1024"));
        string queue = await Sqs.CreateAsync("large-source", ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 1)));
        await Sqs.SendAsync(queue, new string('x', 1 << 20));

        Assert.Single(await Sqs.ReceiveAsync(queue, visibility: 0));

        Assert.Equal(1 << 20, Assert.Single(await Sqs.ReceiveAsync(dead)).Body.Length);
    }

    [Fact]
    public async Task A_dead_letter_topic_that_an_operator_sets_receives_the_messages()
    {
        string queue = await Sqs.CreateAsync("operated");
        await Sqs.Node.SendAsync("PATCH", "/v1/groups/operated.sqs", """{"settings":{"maxAttempts":1,"deadLetterTopic":"failed.dlq"}}""");
        await Sqs.SendAsync(queue, "a");

        Assert.Single(await Sqs.ReceiveAsync(queue, visibility: 0));

        RestAnswer polled = await Sqs.Node.SendAsync("POST", "/v1/groups/reader/poll", """{"topic":"failed.dlq","waitMs":20000}""");
        Assert.Equal("a", polled.Json.GetProperty("messages")[0].GetProperty("value").GetString());
    }

    [Theory]
    [InlineData("PATCH", """{"settings":{"maxAttempts":1}}""")]
    [InlineData("PATCH", """{"settings":{"deadLetter":false}}""")]
    [InlineData("PATCH", """{"settings":{"topics":["g*"]}}""")]
    [InlineData("PUT", """{"settings":{"topics":["guarded"]}}""")]
    [InlineData("PATCH", """{"settings":{"maxAttempts":1,"deadLetterTopic":"plain"}}""")]
    [InlineData("DELETE", null)]
    public async Task The_group_of_a_queue_rejects_changes_that_would_lose_messages(string method, string? body)
    {
        await Sqs.CreateAsync("guarded");

        RestAnswer answer = await Sqs.Node.SendAsync(method, "/v1/groups/guarded.sqs", body);

        Assert.Contains("serves an SQS queue", answer.Json.ToString(), StringComparison.Ordinal);
    }

    private async Task<JsonNode> MoveAsync(string source)
    {
        object parameters = new { SourceArn = SqsClient.ArnOf(source) };
        await Sqs.CallAsync("StartMessageMoveTask", parameters);
        JsonNode? task = null;
        await Eventually.TrueAsync(
            async () => (string?)(task = (await Sqs.CallAsync("ListMessageMoveTasks", parameters))["Results"]![0])!["Status"] != "RUNNING",
            "the task has ended"
        );
        return task!;
    }
}
