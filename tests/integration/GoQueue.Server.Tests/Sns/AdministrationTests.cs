using System.Net;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Sqs;
using static GoQueue.Server.Tests.Sns.SnsClient;

namespace GoQueue.Server.Tests.Sns;

/// <summary>SNS topics as an operator sees them through the native interfaces.</summary>
public sealed class AdministrationTests(SqsNode node) : IClassFixture<SqsNode>
{
    private SnsClient Sns => new(node.Client);

    private TestNode Node => node.Client.Node;

    [Fact]
    public async Task Only_a_request_that_allows_it_deletes_an_SNS_topic()
    {
        const string Group = "/v1/groups/old.fifo.sns";
        await Sns.SubscribeAsync(await Sns.CreateAsync("old.fifo"), "old.fifo", Raw);
        await Sns.PublishInOrderAsync("old.fifo", "a");
        Assert.Equal(
            ["old.fifo.sns True", "old.fifo.sqs False"],
            (await Node.SendAsync("GET", "/v1/groups?prefix=old"))
                .Json.GetProperty("groups")
                .EnumerateArray()
                .Select(static one => $"{one.GetProperty("group")} {one.GetProperty("isSnsTopic")}"),
            StringComparer.Ordinal
        );

        Assert.Equal(HttpStatusCode.Conflict, (await Node.SendAsync("DELETE", Group)).Status);
        Assert.Contains(
            "subscription of queue old.fifo",
            $"{(await Node.SendAsync("DELETE", $"{Group}?allowSnsTopic=true&dryRun=true")).Json}",
            StringComparison.Ordinal
        );
        Assert.Equal(HttpStatusCode.NoContent, (await Node.SendAsync("DELETE", $"{Group}?allowSnsTopic=true")).Status);

        Assert.Equal("NotFound", (await Sns.TryAsync("GetTopicAttributes", ("TopicArn", ArnOf("old.fifo")))).Error);
        Assert.Equal(HttpStatusCode.NotFound, (await Node.SendAsync("GET", "/v1/topics/old.fifo.sns")).Status);
        Assert.Equal("a", await Sns.DrainAsync("old.fifo"));
    }

    [Fact]
    public async Task Health_warns_of_a_missing_queue_and_of_a_topic_that_cannot_have_a_log()
    {
        await Sns.SubscribeAsync(await Sns.CreateAsync("watched"), "lost");
        Assert.Empty(await WarningsAsync());

        await node.Client.CallAsync("DeleteQueue", new { QueueUrl = "lost" });
        Assert.Contains("missing queue lost, so its copies are not stored", Assert.Single(await WarningsAsync()), StringComparison.Ordinal);

        await node.Client.CreateAsync("lost");
        await Node.CreateTopicAsync("watched.sns");
        Assert.Contains("cannot have a log", Assert.Single(await WarningsAsync()), StringComparison.Ordinal);

        async Task<string[]> WarningsAsync()
        {
            RestAnswer health = await Node.SendAsync("GET", "/v1/admin/health");
            Assert.True(health.Json.GetProperty("healthy").GetBoolean());
            return
            [
                .. health
                    .Json.GetProperty("problems")
                    .EnumerateArray()
                    .Select(static one => $"{one}")
                    .Where(static one => one.Contains("watched.sns", StringComparison.Ordinal)),
            ];
        }
    }
}
