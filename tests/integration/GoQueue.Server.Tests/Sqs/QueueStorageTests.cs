using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Sqs;

public sealed class QueueStorageTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SqsClient Sqs => node.Client;

    [Fact]
    public async Task Expired_messages_leave_the_counts_before_their_segment_is_deleted()
    {
        string queue = await Sqs.CreateAsync("expired");
        foreach (string body in (string[])["in flight", "returned", "waiting"])
        {
            await Sqs.SendAsync(queue, body);
        }

        await Sqs.SetVisibilityAsync(queue, (await Sqs.ReceiveAsync(queue, count: 2))[1], 0);
        Assert.Equal("2/1/0", await Sqs.CountsAsync(queue));

        await Sqs.Node.SendAsync("PATCH", "/v1/topics/expired", """{"retentionMs":0}""");
        Assert.Equal("0/0/0", await Sqs.CountsAsync(queue));
    }
}
