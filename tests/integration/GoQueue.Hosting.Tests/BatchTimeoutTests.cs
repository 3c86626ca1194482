using GoQueue.Client;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Hosting.Tests;

public sealed class BatchTimeoutTests
{
    [Fact]
    public async Task The_timeout_of_a_message_runs_only_during_its_own_calls()
    {
        await using ServiceProvider services = new ServiceCollection().BuildServiceProvider();
        GroupOptions options = new() { BatchSize = 2, BatchWait = TimeSpan.FromMinutes(1) };
        TimeSpan[] timeouts = [options.HandlerTimeout, options.HandlerTimeout];
        List<TimeSpan> ofSecond = [];
        BatchCollector collector = new(options, services.GetRequiredService<IServiceScopeFactory>(), (batch, _, _) =>
        {
            ofSecond.Add(timeouts[1]);
            return batch.Any(static item => item.Message is 0) ? throw new InvalidOperationException("poison") : Task.CompletedTask;
        });

        Task poison = DeliverAsync(0);
        await DeliverAsync(1);

        await Assert.ThrowsAsync<InvalidOperationException>(() => poison);
        Assert.Equal([options.HandlerTimeout, Timeout.InfiniteTimeSpan, options.HandlerTimeout], ofSecond);

        Task DeliverAsync(int id) =>
            collector.HandleAsync(
                id,
                new(GoQueueModelFactory.GroupMessage("orders", ProducerMessage.OfText(null, "1")), services)
                {
                    SetTimeout = timeout => timeouts[id] = timeout,
                },
                default
            );
    }
}
