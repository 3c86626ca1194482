using System.Collections.Concurrent;
using System.Diagnostics;
using GoQueue.Client;
using GoQueue.EntityFrameworkCore;
using GoQueue.Testing;
using Microsoft.EntityFrameworkCore;
using Xunit;

namespace GoQueue.OutboxCrashTest;

/// <summary>Each scenario ends by comparing a topic with the committed orders.</summary>
internal sealed class Scenarios(string broker, string database)
{
    private const int KilledExitCode = 137;

    private static readonly (string Key, int Number)[] Orders =
    [
        .. Enumerable.Range(0, 60).Select(number => ($"customer-{number % 4}", number)),
    ];

    private readonly GoQueueClient client = GoQueueClient.Connect(broker);

    public async Task RunUntilKilledAsync(string topic, Step fatal)
    {
        await using Instance instance = new(broker, database, KillAsync, leaseSeconds: 1);
        await instance.SaveAsync(topic, Orders, withReminder: true);
        await instance.StartAsync();
        await Eventually.TrueAsync(() => false, $"the relay reaches {fatal}");

        Task KillAsync(Step step)
        {
            if (step == fatal)
            {
                Process.GetCurrentProcess().Kill();
            }

            return Task.CompletedTask;
        }
    }

    /// <summary>The topic does not deduplicate, as if the process had stayed down for longer than the deduplication window.</summary>
    public async Task KillAtAsync(Step step)
    {
        await using Instance first = new(broker, database);
        await using Instance second = new(broker, database);
        string topic = await PrepareAsync(first, $"{step}", TimeSpan.Zero);
        using Process child = Process.Start(Environment.ProcessPath!, [broker, database, topic, $"{step}"]);
        await child.WaitForExitAsync();
        Assert.Equal(KilledExitCode, child.ExitCode);

        await Task.WhenAll(first.StartAsync(), second.StartAsync());

        int commits = step == Step.BeforeCommit ? 0 : 1;
        await VerifyAsync(first, topic, commits * Orders.Length);
        Assert.Equal(commits, await client.Delayed.CountAsync(topic));
    }

    /// <summary>A relay stalls within a batch, loses its lease without noticing, and resumes after its successor has finished.</summary>
    public async Task StalledRelayAsync()
    {
        TaskCompletionSource resume = new();
        ConcurrentBag<Step> steps = [];
        await using Instance successor = new(broker, database);
        await using Instance stalled = new(broker, database, StallAsync, leaseSeconds: 3600);
        string topic = await PrepareAsync(successor, "stalled");
        await stalled.SaveAsync(topic, Orders);
        await stalled.StartAsync();
        await Eventually.TrueAsync(() => steps.Contains(Step.MidPublish), "the relay stalls");

        await using OrderDb db = successor.Open();
        await db.Database.ExecuteSqlRawAsync("""UPDATE goqueue_outbox_lease SET "ExpiresAt" = 0""");
        await successor.StartAsync();
        await VerifyAsync(successor, topic, Orders.Length);
        resume.SetResult();

        await Eventually.TrueAsync(() => steps.Contains(Step.AfterDelete), "the stalled relay finishes its batch");
        await VerifyAsync(successor, topic, Orders.Length);

        Task StallAsync(Step step)
        {
            steps.Add(step);
            return step == Step.MidPublish ? resume.Task : Task.CompletedTask;
        }
    }

    /// <summary>Three instances take turns writing each key, while transactions of different keys overlap.</summary>
    public async Task ConcurrentWritersAsync()
    {
        await using Instance first = new(broker, database);
        await using Instance second = new(broker, database);
        await using Instance third = new(broker, database);
        Instance[] instances = [first, second, third];
        string topic = await PrepareAsync(first, "concurrent");
        await using OrderDb db = first.Open();
        await db.Database.ExecuteSqlRawAsync("DELETE FROM goqueue_outbox_lease"); // The instances race to re-create the row.
        await Task.WhenAll(instances.Select(instance => instance.StartAsync()));

        await Task.WhenAll(Enumerable.Range(0, 4).Select(key => Task.Run(() => WriteAsync($"customer-{key}"))));

        await VerifyAsync(first, topic, 200);

        async Task WriteAsync(string key)
        {
            for (int number = 0; number < 50; number++)
            {
                await instances[number % instances.Length].SaveAsync(topic, [(key, number)]);
            }
        }
    }

    private async Task<string> PrepareAsync(Instance instance, string name, TimeSpan? deduplication = null)
    {
        await using OrderDb db = instance.Open();
        await db.Database.EnsureCreatedAsync();
        return (
            await client.Admin.CreateTopicAsync($"{name}-{Environment.ProcessId}", 3, new() { DeduplicationWindow = deduplication })
        ).Name;
    }

    private async Task VerifyAsync(Instance instance, string topic, int expected)
    {
        await using OrderDb db = instance.Open();
        await Eventually.TrueAsync(async () => !await db.Set<OutboxMessage>().AnyAsync(), $"the outbox of {topic} is empty");
        List<Order> committed = await db.Set<Order>().Where(order => order.Topic == topic).OrderBy(order => order.Number).ToListAsync();
        await using GoQueueConsumer reader = client.CreateConsumer(new ConsumerOptions { Topic = topic, StopAtEnd = true });
        List<ConsumedMessage> published = await reader.ReadAsync().ToListAsync();

        // OrderBy is stable, so it preserves the order within each key.
        Assert.Equal(expected, committed.Count);
        Assert.Equal(
            committed.OrderBy(order => order.Key).Select(order => $"{order.Key} {order.Number}"),
            published.OrderBy(message => message.KeyText).Select(message => $"{message.KeyText} {message.ValueText}")
        );
        Console.WriteLine($"{topic}: {published.Count} messages");
    }
}
