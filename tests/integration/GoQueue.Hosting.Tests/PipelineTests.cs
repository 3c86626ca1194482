using System.Text;

namespace GoQueue.Hosting.Tests;

/// <summary>Middleware, batch handlers and payloads from other languages.</summary>
public sealed class PipelineTests : HostTest
{
    [Fact]
    public async Task Middleware_runs_in_order_around_the_handler_and_can_skip_it()
    {
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1)
                .UseMiddleware(
                    async (_, context, next, _) =>
                    {
                        Handled.Enqueue($"enter {context.Group}");
                        await next();
                        Handled.Enqueue("leave");
                    }
                )
                .UseMiddleware<SkipOddOrders>()
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
        );

        await PublishAsync(host, new OrderPlaced(1));
        await PublishAsync(host, new OrderPlaced(2));

        await HandledAsync(5);
        Assert.Equal(["enter billing", "leave", "enter billing", new OrderPlaced(2), "leave"], Handled.ToArray());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_failing_message_does_not_take_its_batch_to_the_dead_letters()
    {
        List<int> sizes = [];
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1, new() { MaxAttempts = 1 })
                .AddBatchHandler<OrderPlaced>("orders", "billing", HandleAsync, group =>
                    (group.BatchSize, group.BatchWait) = (8, TimeSpan.FromMinutes(1))
                )
        );

        await Task.WhenAll(Enumerable.Range(0, 8).Select(id => PublishAsync(host, new OrderPlaced(id))));

        Assert.Equal("""{"id":5}""", (await DeadLetterAsync()).Message.ValueText);
        await HandledAsync(7);
        Assert.Equal([0, 1, 2, 3, 4, 6, 7], Handled.Cast<int>().Order());
        Assert.Equal([1, 1, 2, 2, 4, 4, 8], sizes.Order());

        Task HandleAsync(IReadOnlyList<BatchItem<OrderPlaced>> batch, IServiceProvider services, CancellationToken cancellationToken)
        {
            sizes.Add(batch.Count);
            Assert.DoesNotContain(batch, item => item.Message.Id == 5);
            batch.ToList().ForEach(item => Handled.Enqueue(item.Message.Id));
            return Task.CompletedTask;
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_batch_holds_one_message_of_each_ordered_key()
    {
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1)
                .AddBatchHandler<OrderPlaced>(
                    "orders",
                    "billing",
                    (batch, _, _) => RecordAsync(batch.Single().Message.Id, batch[0].Context, default),
                    group => (group.KeepKeyOrder, group.Concurrency) = (true, 4)
                )
        );

        for (int id = 0; id < 5; id++)
        {
            await PublishAsync(host, new OrderPlaced(id), new() { Key = "ann" });
        }

        await HandledAsync(5);
        Assert.Equal([0, 1, 2, 3, 4], Handled.Cast<int>());
        Assert.DoesNotContain(Log.Lines, line => line.Contains("failed"));
    }

    [Theory]
    [InlineData("""{"order_id":7,"line_items":[{"unit_price":1.5}],"tags":{"a_b":{"unit_price":2}}}""")]
    [InlineData("""{"order_id":1,"orderId":7,"lineItems":[{"UNIT_PRICE":1.5}],"tags":{"a_b":{"unitPrice":2}}}""")]
    [Trait("Speed", "Slow")]
    public async Task Snake_case_names_fill_the_members_and_dictionary_keys_stay(string json)
    {
        IHost host = await StartAsync(goqueue => goqueue.AddTopic("orders", 1).AddHandler<Invoice>("orders", "billing", RecordAsync));

        await PublishAsync(host, Encoding.UTF8.GetBytes(json));

        await HandledAsync(1);
        Invoice invoice = Assert.IsType<Invoice>(Assert.Single(Handled));
        Assert.Equal((7, 1.5m, 2m), (invoice.OrderId, invoice.LineItems[0].UnitPrice, invoice.Tags["a_b"].UnitPrice));
    }

    private sealed record LineItem(decimal UnitPrice);

    private sealed record Invoice(int OrderId, List<LineItem> LineItems, Dictionary<string, LineItem> Tags);

    private sealed class SkipOddOrders : IMessageMiddleware
    {
        public Task InvokeAsync(object message, MessageContext context, Func<Task> next, CancellationToken cancellationToken) =>
            ((OrderPlaced)message).Id % 2 == 0 ? next() : Task.CompletedTask;
    }
}
