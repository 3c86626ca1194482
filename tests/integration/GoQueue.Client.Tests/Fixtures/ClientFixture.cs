using GoQueue.Testing;

namespace GoQueue.Client.Tests.Fixtures;

/// <summary>A scripted server, a clock that stands still unless told, and a client of both.</summary>
internal sealed class ClientFixture : IAsyncDisposable
{
    private readonly List<IAsyncDisposable> owned = [];

    private ClientFixture(ScriptedServer server, TestClock time, GoQueueClient client)
    {
        Server = server;
        Time = time;
        Client = client;
    }

    public ScriptedServer Server { get; }

    public TestClock Time { get; }

    public GoQueueClient Client { get; }

    public static async Task<ClientFixture> StartAsync(bool systemTime = false)
    {
        ScriptedServer server = await ScriptedServer.StartAsync();
        TestClock time = new();
        GoQueueClient client = GoQueueClient.Connect(
            new GoQueueClientOptions
            {
                Address = server.Address,
                Time = systemTime ? TimeProvider.System : time,
                RetryBackoff = TimeSpan.FromMilliseconds(1),
                RetryBackoffMax = TimeSpan.FromMilliseconds(5),
            }
        );
        return new ClientFixture(server, time, client);
    }

    public GoQueueProducer Producer(ProducerOptions? options = null)
    {
        GoQueueProducer producer = Client.CreateProducer(options);
        owned.Add(producer);
        return producer;
    }

    public GoQueueConsumer Consumer(ConsumerOptions options)
    {
        GoQueueConsumer consumer = Client.CreateConsumer(options);
        owned.Add(consumer);
        return consumer;
    }

    public GoQueueGroupConsumer GroupConsumer(GroupConsumerOptions? options = null)
    {
        GoQueueGroupConsumer consumer = Client.CreateGroupConsumer(options ?? new GroupConsumerOptions { Group = "g", Topics = ["t"] });
        owned.Add(consumer);
        return consumer;
    }

    /// <summary>Sends these values to partition 0.</summary>
    public Task SendAsync(string topic, IEnumerable<string> values, Func<string, string?>? key = null) =>
        Producer()
            .SendBatchAsync(topic, [.. values.Select(value => ProducerMessage.OfText(key?.Invoke(value), value) with { Partition = 0 })]);

    /// <summary>Does something that waits for the clock, which goes on meanwhile.</summary>
    public async Task WhileTimePassesAsync(Func<Task> work)
    {
        Task running = Task.Run(work);
        await Eventually.TrueAsync(
            () =>
            {
                Time.Advance(running.IsCompleted ? TimeSpan.Zero : TimeSpan.FromMilliseconds(5));
                return running.IsCompleted;
            },
            "it is done"
        );
        await running;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable thing in owned)
        {
            await thing.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        }

        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }
}
