using GoQueue.Client;

namespace GoQueue.Testing.Tests;

/// <summary>One broker, on which each test has its own topic and exclusive group.</summary>
public sealed class ExclusiveGroupFixture : IAsyncLifetime
{
    private int topics;

    public TestBroker Broker { get; private set; } = null!;

    public async Task InitializeAsync() => Broker = await TestBroker.StartAsync();

    public async Task DisposeAsync() => await Broker.DisposeAsync();

    /// <param name="values">The first letter of a value is its key.</param>
    public async Task<GroupConsumerOptions> PublishAsync(TimeSpan backoff, params string[] values)
    {
        string name = $"t{++topics}";
        await Broker.Client.Admin.CreateTopicAsync(name, partitions: 1, configuration: new TopicConfiguration { RetryBackoff = backoff });
        await using GoQueueProducer producer = Broker.Client.CreateProducer();
        foreach (string value in values)
        {
            await producer.SendAsync(name, ProducerMessage.OfText(value[..1], value));
        }

        return new GroupConsumerOptions
        {
            Group = name,
            Topics = [name],
            Type = ConsumerGroupType.Exclusive,
        };
    }

    public Task WaitForAsync(GroupConsumerOptions options, Func<ConsumerGroupPosition, bool> condition, string what) =>
        Eventually.TrueAsync(async () => (await Broker.Client.Groups.DescribeAsync(options.Group)).Positions.Any(condition), what);
}
