using System.Text.Json.Nodes;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>Redrive policies and move tasks.</summary>
public sealed class DeadLetterQueueTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SqsClient Sqs => node.Client;

    [Theory]
    [InlineData("", null)]
    [InlineData(".fifo", "g")]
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

    [Fact]
    public async Task Messages_stay_in_a_queue_whose_dead_letter_queue_is_deleted()
    {
        string dead = await Sqs.CreateAsync("deleted");
        string queue = await Sqs.CreateAsync("deleted-source", ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 1)));
        await Sqs.CallAsync("DeleteQueue", new { QueueUrl = dead });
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
