using System.Text.Json.Nodes;

namespace GoQueue.Server.Tests.Sqs;

public sealed class FifoTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SqsClient Sqs => node.Client;

    [Fact]
    public async Task A_message_in_flight_blocks_only_its_group()
    {
        string queue = await Sqs.CreateAsync("blocks.fifo");
        await SendAsync(queue, "a1", "a2", "b1", "a3", "b2");

        SqsMessage first = Assert.Single(await Sqs.ReceiveAsync(queue, count: 1));

        Assert.Equal("a1", first.Body);
        Assert.Equal("b1 b2", BodiesOf(await Sqs.ReceiveAsync(queue)));
        Assert.Empty(await Sqs.ReceiveAsync(queue, wait: 0));
        Assert.Null(await Sqs.DeleteAsync(queue, first));
        Assert.Equal("a2 a3", BodiesOf(await Sqs.ReceiveAsync(queue)));
    }

    [Fact]
    public async Task Expired_messages_return_in_order_and_their_old_receipts_are_rejected()
    {
        string queue = await Sqs.CreateAsync("expiry.fifo");
        await SendAsync(queue, "a1", "a2", "a3");
        SqsMessage[] expired = await Sqs.ReceiveAsync(queue, visibility: 1, count: 2);
        await Sqs.WaitForCountsAsync(queue, "3/0/0");

        Assert.Equal("InvalidParameterValue", await Sqs.DeleteAsync(queue, expired[0]));

        SqsMessage[] again = await Sqs.ReceiveAsync(queue);
        Assert.Equal("a1 a2 a3", BodiesOf(again));
        Assert.Equal(["2", "2", "1"], again.Select(static message => message.Receives), StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_duplicate_gets_the_id_of_its_original_until_a_purge()
    {
        string queue = await Sqs.CreateAsync("duplicates.fifo");
        string id = await Sqs.SendAsync(queue, "a", "g");
        await Sqs.DeleteAsync(queue, Assert.Single(await Sqs.ReceiveAsync(queue)));

        Assert.Equal(id, await Sqs.SendAsync(queue, "a", "h"));
        Assert.Equal("0/0/0", await Sqs.CountsAsync(queue));

        await Sqs.CallAsync("PurgeQueue", new { QueueUrl = queue });
        Assert.NotEqual(id, await Sqs.SendAsync(queue, "a", "g"), StringComparer.Ordinal);
        Assert.Equal("1/0/0", await Sqs.CountsAsync(queue));
    }

    [Fact]
    public async Task The_scope_messageGroup_deduplicates_within_each_group()
    {
        string queue = await Sqs.CreateAsync("scope.fifo", ("DeduplicationScope", "messageGroup"));

        foreach (string group in (string[])["g", "h", "g"])
        {
            await Sqs.SendAsync(queue, "a", group);
        }

        Assert.Equal("2/0/0", await Sqs.CountsAsync(queue));
    }

    [Fact]
    public async Task The_delay_of_the_queue_holds_messages_back_in_order()
    {
        string held = await Sqs.CreateAsync("held.fifo", ("DelaySeconds", "900"));
        string queue = await Sqs.CreateAsync("delay.fifo", ("DelaySeconds", "1"));
        await SendAsync(held, "a1");
        await SendAsync(queue, "a1", "a2");

        Assert.Empty(await Sqs.ReceiveAsync(held, wait: 0));
        Assert.Equal("0/0/1", await Sqs.CountsAsync(held));
        foreach (string body in (string[])["a1", "a2"])
        {
            SqsMessage message = Assert.Single(await Sqs.ReceiveAsync(queue, count: 1));
            Assert.Equal((body, "1"), (message.Body, message.Receives));
            Assert.Null(await Sqs.DeleteAsync(queue, message));
        }
    }

    [Fact]
    public async Task A_repeated_receive_attempt_gets_the_same_messages()
    {
        await SendAsync(await Sqs.CreateAsync("attempt.fifo"), "a1");
        const string Receive = """{"QueueUrl":"attempt.fifo","ReceiveRequestAttemptId":"x","WaitTimeSeconds":20,"VisibilityTimeout":600}""";

        JsonNode first = await Sqs.CallAsync("ReceiveMessage", Receive);

        Assert.Single(first["Messages"]!.AsArray());
        Assert.Equal(first.ToJsonString(), (await Sqs.CallAsync("ReceiveMessage", Receive)).ToJsonString());
    }

    private static string BodiesOf(SqsMessage[] messages) => string.Join(' ', messages.Select(static message => message.Body));

    /// <summary>The first letter of a body is its group.</summary>
    private async Task SendAsync(string queue, params string[] bodies)
    {
        foreach (string body in bodies)
        {
            await Sqs.SendAsync(queue, body, body[..1]);
        }
    }
}
