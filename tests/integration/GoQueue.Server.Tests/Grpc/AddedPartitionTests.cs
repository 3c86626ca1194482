using System.Net;
using GoQueue.Client;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Grpc;

/// <summary>The client against a whole node, while partitions are added to what it writes and reads.</summary>
public sealed class AddedPartitionTests
{
    private const int Keys = 40;

    [Theory]
    [InlineData("producer", 6000)]
    [InlineData("transactions", 1800)]
    [InlineData("rest", 360)]
    [Trait("Speed", "Slow")]
    public async Task Z4_the_order_of_keys_holds_while_partitions_are_added_under_a_running_producer(string how, int messages)
    {
        await using TestNode node = await TestNode.StartAsync();
        await using GoQueueClient client = GoQueueClient.Connect(node.Host.Addresses.Grpc.ToString());
        await client.Admin.CreateTopicAsync("orders", partitions: 2);
        await using GoQueueGroupConsumer reader = client.CreateGroupConsumer(
            new GroupConsumerOptions
            {
                Group = "totals",
                Topics = ["orders"],
                Type = ConsumerGroupType.Exclusive,
            }
        );
        Task writing = how switch
        {
            "transactions" => WriteInTransactionsAsync(client, messages),
            "rest" => WriteOverRestAsync(node, client, messages),
            _ => WriteAsync(client, messages),
        };

        using CancellationTokenSource failed = new();
        _ = writing.ContinueWith(
            _ => failed.Cancel(),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
        int[] next = new int[Keys];
        HashSet<int> partitions = [];
        int read = 0;
        try
        {
            await foreach (GroupMessage message in reader.ReadAsync(failed.Token))
            {
                int number = int.Parse(message.ValueText!, System.Globalization.CultureInfo.InvariantCulture);
                Assert.Equal(next[number % Keys], number / Keys);
                next[number % Keys]++;
                partitions.Add(message.Partition);
                message.Ack();
                if (++read == messages)
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException) when (writing.IsFaulted)
        {
            // said below
        }

        await writing;
        Assert.Contains(partitions, partition => partition >= 5); // of those that were added last
    }

    private static async Task WriteAsync(GoQueueClient client, int messages)
    {
        await using GoQueueProducer producer = client.CreateProducer(new ProducerOptions { Linger = TimeSpan.Zero });
        for (int i = 0; i < messages; i++)
        {
            await producer.EnqueueAsync("orders", Message(i));
            await GrowAsync(client, i, messages);
        }

        await producer.FlushAsync();
    }

    private static async Task WriteInTransactionsAsync(GoQueueClient client, int messages)
    {
        for (int i = 0; i < messages; i += 50)
        {
            await using GoQueueTransaction transaction = await client.Transactions.BeginAsync("writer");
            Task<IReadOnlyList<DeliveryReport>> publishing = transaction.PublishAsync(
                "orders",
                [.. Enumerable.Range(i, 50).Select(Message)]
            );
            await GrowAsync(client, i, messages);
            await publishing;
            await transaction.CommitAsync();
        }
    }

    private static async Task WriteOverRestAsync(TestNode node, GoQueueClient client, int messages)
    {
        Task growing = Task.CompletedTask;
        for (int i = 0; i < messages; i += 3)
        {
            await node.PublishAsync("orders", $$"""{"key":"key-{{i % Keys}}","value":"{{i}}"}""");
            RestAnswer answer = await node.SendAsync(
                "POST",
                "/v1/topics/orders/batch",
                $$"""{"messages":[{"key":"key-{{(i + 1) % Keys}}","value":"{{i + 1}}"},{"key":"key-{{(i + 2) % Keys}}","value":"{{i + 2}}"}]}"""
            );
            Assert.True(answer.Status == HttpStatusCode.OK, answer.Json.ToString());
            growing = ThenGrowAsync(growing, i); // beside the next messages
        }

        await growing;

        async Task ThenGrowAsync(Task before, int sent)
        {
            await before;
            await GrowAsync(client, sent, messages);
        }
    }

    private static async Task GrowAsync(GoQueueClient client, int sent, int messages)
    {
        if (sent == messages / 3 || sent == messages / 2)
        {
            await client.Admin.AddPartitionsAsync("orders", sent == messages / 3 ? 5 : 8);
        }
    }

    private static ProducerMessage Message(int number) => ProducerMessage.OfText($"key-{number % Keys}", $"{number}");
}
