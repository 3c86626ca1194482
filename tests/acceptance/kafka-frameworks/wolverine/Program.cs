// A Wolverine application that publishes to a Kafka topic and handles its messages, with default settings.
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.Kafka;
using WolverineApp;

Channel<int> handled = Channel.CreateUnbounded<int>();
using IHost host = await Host.CreateDefaultBuilder()
    .UseWolverine(options =>
    {
        options.UseRuntimeCompilation();
        options.Services.AddSingleton(handled.Writer);
        options.UseKafka(args[0]);
        options.PublishMessage<OrderPlaced>().ToKafkaTopic("wolverine-orders");
        options.ListenToKafkaTopic("wolverine-orders");
    })
    .StartAsync();
using CancellationTokenSource deadline = new(TimeSpan.FromMinutes(2));
IMessageBus bus = host.MessageBus();

// The consumer starts at the latest offset, so publish probes until it has started.
while (handled.Reader.Count < 10)
{
    await bus.PublishAsync(new OrderPlaced(0));
    await Task.Delay(100, deadline.Token);
}

HashSet<int> missing = [.. Enumerable.Range(1, 50)];
foreach (int id in missing)
{
    await bus.PublishAsync(new OrderPlaced(id));
}

while (missing.Count > 0)
{
    missing.Remove(await handled.Reader.ReadAsync(deadline.Token));
}

await host.StopAsync(deadline.Token);
