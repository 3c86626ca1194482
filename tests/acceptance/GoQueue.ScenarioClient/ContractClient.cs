using System.Collections.Concurrent;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace GoQueue.ScenarioClient;

internal sealed record Step(string Name, int Ms, string? Gate, bool FailsOnce, bool Hangs, bool Returns = false);

internal sealed record OrderPlaced(int OrderId, DateTimeOffset PlacedAt, decimal Total);

internal sealed record ContractOptions(
    string Topic,
    int Concurrency,
    double HandlerTimeout,
    double StopTimeout,
    bool HandlesOrders,
    double UnknownTypeTimeout
);

/// <summary>The .NET programs of tests/acceptance/client-scenarios/test_contract.py, which describes their input and output.</summary>
internal static class ContractClient
{
    private static readonly OrderPlaced Order = new(7, new DateTimeOffset(2030, 1, 2, 3, 4, 5, 678, TimeSpan.FromHours(2)), 19.99m);
    private static readonly ConcurrentDictionary<string, bool> Failed = [];

    public static async Task RunAsync(string flavor, string command, string address, string json)
    {
        ContractOptions options = JsonSerializer.Deserialize<ContractOptions>(json, JsonSerializerOptions.Web)!;
        List<ContractOptions> workers = [.. options.Topic.Split(',').Select(topic => options with { Topic = topic })];
        bool isHosted = flavor != "client";
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        GoQueueBuilder queue = builder.Services.AddGoQueue(address);
        if (isHosted && command == "work")
        {
            workers.ForEach(worker => AddHandlers(queue, worker, flavor == "batch"));
        }

        using IHost host = builder.Build();
        await host.StartAsync();
        if (command == "publish")
        {
            await PublishAsync(host.Services.GetRequiredService<IMessagePublisher>(), options.Topic);
        }
        else if (isHosted)
        {
            await host.WaitForShutdownAsync();
        }
        else
        {
            CancellationToken stop = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            await Task.WhenAll(workers.Select(worker => WorkAsync(host.Services.GetRequiredService<GoQueueClient>(), worker, stop)));
        }
    }

    private static void AddHandlers(GoQueueBuilder queue, ContractOptions options, bool isBatched)
    {
        if (isBatched)
        {
            queue.AddBatchHandler<Step>(
                options.Topic,
                options.Topic,
                static (batch, _, cancel) => Task.WhenAll(batch.Select(item => HandleAsync(item.Message, cancel))),
                Configure
            );
            return;
        }

        queue.AddHandler<Step>(options.Topic, options.Topic, static (step, _, cancel) => HandleAsync(step, cancel), Configure);
        if (options.HandlesOrders)
        {
            queue.AddHandler<OrderPlaced>(options.Topic, options.Topic, static (order, _, _) =>
                Console.Out.WriteLineAsync($"order {order.OrderId} {order.PlacedAt.ToUnixTimeMilliseconds()} {order.Total}")
            );
        }

        void Configure(GroupOptions group)
        {
            group.Concurrency = options.Concurrency;
            group.BatchSize = 2;
            group.BatchWait = TimeSpan.FromMinutes(1);
            group.HandlerTimeout = TimeSpan.FromSeconds(options.HandlerTimeout);
            group.StopTimeout = TimeSpan.FromSeconds(options.StopTimeout);
            group.UnknownTypeTimeout = TimeSpan.FromSeconds(options.UnknownTypeTimeout);
        }
    }

    private static async Task PublishAsync(IMessagePublisher publisher, string topic)
    {
        while (await Console.In.ReadLineAsync() is { } name)
        {
            await publisher.PublishAsync(topic, name == "order" ? Order : new Step(name, 0, null, false, false), new() { Key = name });
            Console.WriteLine($"published {name}");
        }
    }

    private static async Task WorkAsync(GoQueueClient client, ContractOptions options, CancellationToken stop)
    {
        await using GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
            new GroupConsumerOptions
            {
                Group = options.Topic,
                Topics = [options.Topic],
                Concurrency = options.Concurrency,
                HandlerTimeout = TimeSpan.FromSeconds(options.HandlerTimeout),
                StopTimeout = TimeSpan.FromSeconds(options.StopTimeout),
            }
        );
        await consumer.RunAsync(
            static (message, cancel) => HandleAsync(JsonSerializer.Deserialize<Step>(message.Value, JsonSerializerOptions.Web)!, cancel),
            stop
        );
    }

    private static async Task HandleAsync(Step step, CancellationToken cancellationToken)
    {
        if (step.Name.Length == 0)
        {
            return;
        }

        Console.WriteLine(step.Name == "memory" ? $"memory {GC.GetTotalMemory(forceFullCollection: true)}" : $"started {step.Name}");

        // Disposing the registration could prevent the callback of a token that is already cancelled.
        _ = cancellationToken.Register(() => Console.WriteLine($"cancelled {step.Name}"));
        await Task.Delay(step.Hangs ? Timeout.Infinite : step.Ms, CancellationToken.None);
        while (step.Gate is not null && !File.Exists(step.Gate))
        {
            await Task.Delay(50, CancellationToken.None);
            if (cancellationToken.IsCancellationRequested)
            {
                // Database drivers report a cancellation with their own exception types.
                await (step.Returns ? Task.CompletedTask : Task.FromException(new IOException("interrupted")));
                return;
            }
        }

        bool fails = step.FailsOnce && Failed.TryAdd(step.Name, true);
        Console.WriteLine(fails ? throw new InvalidOperationException("first attempt") : $"done {step.Name}");
    }
}
