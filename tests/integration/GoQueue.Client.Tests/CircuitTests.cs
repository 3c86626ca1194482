using GoQueue.Client.Tests.Fixtures;
using GoQueue.Client.Transport;
using GoQueue.Testing;

namespace GoQueue.Client.Tests;

/// <summary>Nodes that do not answer rest, as long as another one can do the same.</summary>
public sealed class CircuitTests
{
    private static readonly Uri One = new("http://one:9000");
    private static readonly Uri Other = new("http://other:9000");

    private readonly TestClock time = new();
    private readonly ClusterNodes nodes;

    public CircuitTests() =>
        nodes = new ClusterNodes(
            new GoQueueClientOptions
            {
                Address = "one,other",
                Time = time,
                RetryBackoff = TimeSpan.FromSeconds(1),
                RetryBackoffMax = TimeSpan.FromSeconds(8),
            },
            [One, Other]
        );

    [Fact]
    public void A_node_that_failed_rests_then_one_caller_tries_it_and_its_answer_lets_all_back()
    {
        Assert.True(nodes.MayTry(One));
        nodes.Failed(One);
        Assert.Equal((false, true, Other), (nodes.MayTry(One), nodes.MayTry(Other), nodes.Any));

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((true, false), (nodes.MayTry(One), nodes.MayTry(One)));

        nodes.Responded(One);
        Assert.Equal((true, true), (nodes.MayTry(One), nodes.MayTry(One)));
    }

    [Fact]
    public void A_node_that_keeps_failing_rests_longer_and_one_whose_outcome_nobody_told_is_tried_again()
    {
        for (int i = 0; i < 4; i++)
        {
            nodes.Failed(One);
        }

        time.Advance(TimeSpan.FromSeconds(3.9)); // at least half of eight
        Assert.False(nodes.MayTry(One));
        time.Advance(TimeSpan.FromSeconds(4.1));
        Assert.True(nodes.MayTry(One));
        time.Advance(TimeSpan.FromSeconds(8));
        Assert.True(nodes.MayTry(One));
    }

    /// <summary>With the clock standing still nothing is tried again, so what is acknowledged went to the other node at once.</summary>
    [Fact]
    public async Task Acknowledgements_go_to_another_node_while_their_leader_rests()
    {
        ScriptedMetadata cluster = new();
        await using ScriptedServer leader = await ScriptedServer.StartAsync(0, "n1", cluster);
        await using ScriptedServer other = await ScriptedServer.StartAsync(0, "n2", cluster);
        leader.AddTopic("t");
        await using GoQueueClient client = GoQueueClient.Connect(new GoQueueClientOptions { Address = other.Address, Time = time });
        await using GoQueueProducer producer = client.CreateProducer(new ProducerOptions { Linger = TimeSpan.Zero });
        await producer.SendBatchAsync("t", [ProducerMessage.OfText(null, "0"), ProducerMessage.OfText(null, "1")]);
        await using GoQueueGroupConsumer consumer = client.CreateGroupConsumer(new GroupConsumerOptions { Group = "g", Topics = ["t"] });
        Task<List<GroupMessage>> reading = consumer.ReadAsync().Take(2).ToListAsync().AsTask();
        await WhileTimePassesAsync(reading);

        await leader.StopAsync();
        Task first = (await reading)[0].AckAsync();
        await Eventually.TrueAsync(
            () => first.IsCompleted || !producer.Context.Nodes.MayTry(new Uri($"http://{leader.Address}")),
            "the leader is found to be gone"
        );
        await (await reading)[1].AckAsync();
        await WhileTimePassesAsync(first); // it may have been the one that found out

        Assert.Equal([0L, 1L], other.Group.Acked(0));
    }

    private async Task WhileTimePassesAsync(Task task)
    {
        await Eventually.TrueAsync(
            () =>
            {
                time.Advance(task.IsCompleted ? TimeSpan.Zero : TimeSpan.FromMilliseconds(20));
                return task.IsCompleted;
            },
            "it is done"
        );
        await task;
    }
}
