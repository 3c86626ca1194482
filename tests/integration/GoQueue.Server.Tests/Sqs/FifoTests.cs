using System.Text.Json.Nodes;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Sqs;

public sealed class FifoTests(SqsNode node) : IClassFixture<SqsNode>
{
    private const string FirstReceive = "ApproximateFirstReceiveTimestamp";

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
    [Trait("Speed", "Slow")]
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
    public async Task A_returned_message_leaves_the_later_ones_in_flight_and_every_receive_counts()
    {
        string queue = await Sqs.CreateAsync("return.fifo");
        await SendAsync(queue, "a1", "a2", "a3", "a4");
        SqsMessage[] batch = await Sqs.ReceiveAsync(queue, count: 3);

        Assert.Null(await Sqs.SetVisibilityAsync(queue, batch[0], 0));
        SqsMessage returned = Assert.Single(await Sqs.ReceiveAsync(queue, wait: 0));
        Assert.Null(await Sqs.DeleteAsync(queue, batch[1]));
        Assert.Null(await Sqs.SetVisibilityAsync(queue, batch[2], 0));
        Assert.Empty(await Sqs.ReceiveAsync(queue, wait: 0));
        Assert.Null(await Sqs.SetVisibilityAsync(queue, returned, 0));

        SqsMessage[] again = await Sqs.ReceiveAsync(queue);
        Assert.Equal("a1 a3 a4", BodiesOf(again));
        Assert.Equal(["3", "2", "1"], again.Select(static message => message.Receives), StringComparer.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_leases_after_a_returned_message_survive_a_restart()
    {
        using TempFolder folder = new();
        SqsMessage[] batch;
        await using (TestNode first = await TestNode.StartAsync(["sqs-port=0"], folder: folder.Path))
        {
            SqsClient before = new(first);
            await before.SendAsync(await before.CreateAsync("q.fifo"), "a1", "a");
            await before.SendAsync("q.fifo", "a2", "a");
            batch = await before.ReceiveAsync("q.fifo");
            Assert.Null(await before.SetVisibilityAsync("q.fifo", batch[0], 0));
        }

        await using TestNode second = await TestNode.StartAsync(["sqs-port=0"], folder: folder.Path);
        SqsClient after = new(second);

        SqsMessage again = Assert.Single(await after.ReceiveAsync("q.fifo"));
        Assert.Equal((string?)batch[0].Json["Attributes"]![FirstReceive], (string?)again.Json["Attributes"]![FirstReceive]);
        Assert.Null(await after.DeleteAsync("q.fifo", batch[1]));
        Assert.Equal(("a1", "2"), (again.Body, again.Receives));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_dead_letter_queue_keeps_the_order_of_a_group()
    {
        string dead = await Sqs.CreateAsync("dead.fifo");
        string queue = await Sqs.CreateAsync("order.fifo", ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 2)));
        await SendAsync(queue, "a1", "a2", "a3", "a4");

        Assert.Equal(4, (await Sqs.ReceiveAsync(queue, visibility: 1)).Length);
        Assert.Equal(4, (await Sqs.ReceiveAsync(queue, visibility: 1)).Length);

        await Sqs.WaitForCountsAsync(dead, "4/0/0");
        Assert.Equal("a1 a2 a3 a4", BodiesOf(await Sqs.ReceiveAsync(dead)));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_expired_message_in_flight_does_not_block_its_group()
    {
        string queue = await Sqs.CreateAsync("retention.fifo");
        await SendAsync(queue, "a1");
        SqsMessage message = Assert.Single(await Sqs.ReceiveAsync(queue));
        await Sqs.Node.SendAsync("PATCH", "/v1/topics/retention.fifo", """{"retentionMs":2000}""");

        Assert.Null(await Sqs.SetVisibilityAsync(queue, message, 600));

        await Eventually.TrueAsync(
            async () =>
            {
                await SendAsync(queue, $"a{Guid.NewGuid()}");
                return (await Sqs.ReceiveAsync(queue, wait: 1)).Any(static next => next.Body != "a1");
            },
            "a later message of the group is delivered"
        );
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
    [Trait("Speed", "Slow")]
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

    [Fact]
    public async Task A_batch_takes_as_few_groups_as_possible()
    {
        string queue = await Sqs.CreateAsync("batches.fifo");
        await SendAsync(queue, "a1", "b1", "c1", "a2", "b2", "c2", "a3", "a4");

        Assert.Equal("a1 a2 a3", BodiesOf(await Sqs.ReceiveAsync(queue, count: 3)));
        Assert.Equal("b1 b2 c1", BodiesOf(await Sqs.ReceiveAsync(queue, count: 3)));
        Assert.Empty(await Sqs.ReceiveAsync(queue, wait: 0));
    }

    [Fact]
    public async Task A_returned_group_goes_after_the_waiting_ones()
    {
        string queue = await Sqs.CreateAsync("last.fifo");
        await SendAsync(queue, "a1", "a2", "b1");
        SqsMessage first = Assert.Single(await Sqs.ReceiveAsync(queue, count: 1));
        await SendAsync(queue, "c1", "d1");
        Assert.Null(await Sqs.SetVisibilityAsync(queue, first, 0));

        Assert.Equal("b1", BodiesOf(await Sqs.ReceiveAsync(queue, count: 1)));
        Assert.Equal("c1", BodiesOf(await Sqs.ReceiveAsync(queue, count: 1)));
        Assert.Equal("d1 a1 a2", BodiesOf(await Sqs.ReceiveAsync(queue)));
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
