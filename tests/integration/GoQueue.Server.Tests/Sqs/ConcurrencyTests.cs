using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Sqs;

/// <summary>Simultaneous requests through different nodes, for the operations that check a condition and then act on it.</summary>
[Trait("Speed", "Slow")]
public sealed class ConcurrencyTests : IAsyncLifetime
{
    private TestCluster cluster = null!;
    private SqsClient[] clients = [];

    public async Task InitializeAsync()
    {
        cluster = await TestCluster.StartAsync("sqs-port=0");
        clients = [.. cluster.Nodes.Select(static node => new SqsClient(node))];
    }

    public Task DisposeAsync() => cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task Only_one_of_conflicting_creations_succeeds_and_the_queue_has_its_attributes()
    {
        for (int round = 0; round < 5; round++)
        {
            string queue = $"jobs{round}";
            SqsAnswer[] answers = await AtOnceAsync("CreateQueue", i => new
            {
                QueueName = queue,
                Attributes = new { MessageRetentionPeriod = $"{100 + i}", VisibilityTimeout = $"{100 + i}" },
            });

            string winner = $"{100 + Assert.Single(answers.Index(), static one => one.Item.Error is null).Index}";
            System.Text.Json.Nodes.JsonNode attributes = await clients[0].AttributesAsync(queue);
            Assert.Equal((winner, winner), ((string?)attributes["MessageRetentionPeriod"], (string?)attributes["VisibilityTimeout"]));
        }
    }

    [Fact]
    public async Task Simultaneous_tag_requests_keep_all_tags_up_to_the_limit()
    {
        string queue = await clients[0].CreateAsync("jobs");

        SqsAnswer[] answers = await AtOnceAsync("TagQueue", i => new
        {
            QueueUrl = queue,
            Tags = Enumerable.Range(0, 10).ToDictionary(tag => $"t{i}-{tag}", static _ => "v"),
        });

        Assert.Equal(5, answers.Count(static one => one.Error is null));
        Assert.Equal(50, (await clients[0].CallAsync("ListQueueTags", new { QueueUrl = queue }))["Tags"]!.AsObject().Count);
    }

    [Fact]
    public async Task A_queue_has_one_active_move_task()
    {
        string dead = await clients[0].CreateAsync("dead");
        string queue = await clients[0].CreateAsync("jobs", ("RedrivePolicy", SqsClient.RedrivePolicy(dead, 1)));
        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => clients[0].SendAsync(dead, $"{i}")));

        SqsAnswer[] answers = await AtOnceAsync("StartMessageMoveTask", _ => new
        {
            SourceArn = SqsClient.ArnOf(dead),
            DestinationArn = SqsClient.ArnOf(queue),
            MaxNumberOfMessagesPerSecond = 1,
        });

        Assert.Single(answers, static one => one.Error is null);
    }

    [Fact]
    public async Task A_queue_that_is_created_during_its_deletion_is_complete_or_absent()
    {
        for (int round = 0; round < 10; round++)
        {
            string queue = await clients[0].CreateAsync($"jobs{round}");

            await Task.WhenAll(
                AtOnceAsync("DeleteQueue", _ => new { QueueUrl = queue }),
                AtOnceAsync("CreateQueue", _ => new { QueueName = queue })
            );

            await clients[1].CreateAsync(queue);
            await clients[2].SendAsync(queue, "kept");
            Assert.Equal("kept", Assert.Single(await clients[0].ReceiveAsync(queue)).Body);
        }
    }

    private Task<SqsAnswer[]> AtOnceAsync(string operation, Func<int, object> parameters) =>
        Task.WhenAll(Enumerable.Range(0, 6).Select(i => clients[i % clients.Length].TryAsync(operation, parameters(i))));
}
