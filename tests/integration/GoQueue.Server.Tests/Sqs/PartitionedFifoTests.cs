using System.Net;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Sns;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>A FIFO queue on an existing topic with several partitions.</summary>
public sealed class PartitionedFifoTests(SqsNode node) : IClassFixture<SqsNode>
{
    private static readonly string[] Groups = ["a", "b", "c", "d", "e", "g"];

    private SqsClient Sqs => node.Client;

    [Fact]
    public async Task A_message_group_keeps_its_order_across_all_producers()
    {
        string queue = await CreateAsync("mixed.fifo");
        SnsClient sns = new(Sqs);
        await sns.SubscribeAsync(await sns.CreateAsync(queue, ("ContentBasedDeduplication", "true")), queue, SnsClient.Raw);
        await Sqs.CallAsync(
            "SendMessageBatch",
            new { QueueUrl = queue, Entries = Groups.Select(static one => EntryOf(one, $"{one}0", $"{one}0")) }
        );
        foreach (string group in Groups)
        {
            await Sqs.Node.PublishAsync(queue, $$"""{"key":"{{group}}","value":"{{group}}1"}""");
            await sns.PublishAsync(queue, $"{group}2", ("MessageGroupId", group));
            await SendAsync(queue, group, $"{group}3", $"{group}3");
        }

        List<string> received = [];
        while (await Sqs.ReceiveAsync(queue, wait: 0, count: 1) is [var first])
        {
            SqsMessage[] others = await Sqs.ReceiveAsync(queue, visibility: 0, wait: 0);
            Assert.DoesNotContain(others, other => other.Body[0] == first.Body[0]);
            await Sqs.DeleteAsync(queue, first);
            received.Add(first.Body);
            await Sqs.WaitForCountsAsync(queue, $"{(4 * Groups.Length) - received.Count}/0/0");
        }

        Assert.Equal(
            Groups.SelectMany(static group => "0123".Select(n => $"{group}{n}")),
            received.OrderBy(static body => body[0]),
            StringComparer.Ordinal
        );
        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await Sqs.Node.SendAsync("POST", $"/v1/topics/{queue}/partitions", """{"total":9}""")).Status
        );
    }

    [Fact]
    public async Task The_partitioner_cannot_change() =>
        Assert.Contains(
            "another partitioner",
            (await Sqs.Node.SendAsync("PATCH", $"/v1/topics/{await CreateAsync("fixed.fifo")}", """{"partitioner":"murmur2"}""")).Detail,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_deduplication_id_applies_to_all_message_groups()
    {
        string queue = await CreateAsync("once.fifo");
        string original = await SendAsync(queue, Groups[0], "first", "1");

        foreach (string group in Groups)
        {
            Assert.Equal(original, await SendAsync(queue, group, "duplicate", "1"));
        }

        await Sqs.CallAsync("SendMessageBatch", new { QueueUrl = queue, Entries = Groups.Select(static one => EntryOf(one, one, "2")) });
        Assert.Equal(
            ["first", Groups[0]],
            (await new SnsClient(Sqs).ConsumeAsync(queue, 2)).Select(static one => one.Body),
            StringComparer.Ordinal
        );
        Assert.Empty(await Sqs.ReceiveAsync(queue, wait: 0));
    }

    [Fact]
    public async Task A_moved_dead_letter_returns_to_the_partition_of_its_group()
    {
        string queue = await CreateAsync("moved.fifo");
        string dead = await Sqs.CreateAsync("moved-dead.fifo");
        await Sqs.CallAsync(
            "SetQueueAttributes",
            new { QueueUrl = queue, Attributes = new { RedrivePolicy = SqsClient.RedrivePolicy(dead, 5) } }
        );
        foreach (string group in Groups)
        {
            await SendAsync(dead, group, group, group);
        }

        await Sqs.CallAsync("StartMessageMoveTask", new { SourceArn = SqsClient.ArnOf(dead), DestinationArn = SqsClient.ArnOf(queue) });
        await Sqs.WaitForCountsAsync(queue, $"{Groups.Length}/0/0");

        Assert.Equal(Groups.Length, (await new SnsClient(Sqs).DrainAsync(queue)).Split(' ').Length);
        foreach (string group in Groups)
        {
            await SendAsync(queue, group, "later", $"later-{group}");
        }

        Assert.Empty(await Sqs.ReceiveAsync(queue, wait: 0));
    }

    private static object EntryOf(string group, string body, string id) =>
        new
        {
            Id = group,
            MessageBody = body,
            MessageGroupId = group,
            MessageDeduplicationId = id,
        };

    private async Task<string> CreateAsync(string queue)
    {
        await Sqs.Node.SendAsync("POST", "/v1/topics", $$"""{"name":"{{queue}}","partitions":4}""");
        return await Sqs.CreateAsync(queue);
    }

    private async Task<string> SendAsync(string queue, string group, string body, string id) =>
        (string)
            (
                await Sqs.CallAsync(
                    "SendMessage",
                    new
                    {
                        QueueUrl = queue,
                        MessageBody = body,
                        MessageGroupId = group,
                        MessageDeduplicationId = id,
                    }
                )
            )["MessageId"]!;
}
