using GoQueue.Core;

namespace GoQueue.Hosting.Tests;

public sealed class ClientInterfaceTests : HostTest
{
    [Fact]
    public async Task Concurrent_callers_create_a_topic_once_and_find_no_dead_letters()
    {
        await using IGoQueueClient client = GoQueueClient.Connect($"Address={Broker.GrpcAddress}");

        TopicDescription[] topics = await Task.WhenAll(
            Enumerable.Range(1, 4).Select(count => client.Admin.CreateTopicIfNotExistsAsync("orders", count))
        );

        Assert.Single(topics.DistinctBy(topic => (topic.Id, topic.Partitions.Count)));
        Assert.Empty(await client.DeadLetters.PeekAsync("orders").ToListAsync());
        Assert.Empty(await client.DeadLetters.PeekAsync("orders.dlq").ToListAsync());
        GoQueueException typo = await Assert.ThrowsAsync<GoQueueException>(async () =>
            await client.DeadLetters.PeekAsync("odrers").ToListAsync()
        );
        Assert.Equal(ErrorCode.UnknownTopic, typo.Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void The_interfaces_reach_every_public_member_of_the_client()
    {
        static IEnumerable<string> MembersOf(Type type) =>
            type.GetMethods()
                .Where(method => method.DeclaringType == type && !method.IsStatic && method.Name != nameof(IAsyncDisposable.DisposeAsync))
                .Select(method =>
                    $"{method.Name}({string.Join(", ", method.GetParameters().Select(one => one.ParameterType.Name.TrimEnd('&')))})"
                );

        Assert.Empty(
            from type in typeof(GoQueueClient).Assembly.GetExportedTypes()
            let contract = type.GetInterface($"I{type.Name}")
            where contract is not null
            from member in MembersOf(type).Except(MembersOf(contract))
            select $"{type.Name}.{member}"
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_message_from_the_model_factory_reports_its_first_settlement()
    {
        List<MessageOutcome> outcomes = [];
        GroupMessage message = GoQueueModelFactory.GroupMessage(
            "orders",
            ProducerMessage.OfText("ann", "{}") with
            {
                MessageId = "m1",
            },
            attempt: 2,
            onSettled: outcomes.Add
        );
        MessageContext context = new(message, new ServiceCollection().BuildServiceProvider());

        message.Extend(TimeSpan.FromMinutes(1));
        context.RetryAfter(TimeSpan.FromMinutes(1));
        await message.AckAsync();

        Assert.Equal([MessageOutcome.Nacked], outcomes);
        Assert.Equal(("ann", "m1", 2, true), (context.Key, context.MessageId, context.Attempt, message.IsSettled));
    }
}
