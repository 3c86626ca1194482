// The .NET program of tests/acceptance/client-scenarios.
using GoQueue.Hosting;
using GoQueue.ScenarioClient;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

if (args is [string flavor, string command, string address, string options])
{
    await ContractClient.RunAsync(flavor, command, address, options);
    return;
}

HostApplicationBuilder builder = Host.CreateApplicationBuilder();
GoQueueBuilder queue = builder.Services.AddGoQueue(args[1]);
if (args[0] == "work")
{
    queue.AddHandler<Job>("jobs", "workers", static (job, _, cancel) => HandleAsync(job, cancel), static group => group.Concurrency = 4);
    await builder.Build().RunAsync();
    return;
}

queue.AddTopic("jobs", partitions: 1).AddSchedule("jobs", "tick", "* * * * * *", new Job("tick"));
queue.AddGroup("jobs", "workers", static group =>
    (group.MaxAttempts, group.RetrySchedule, group.Visibility) = (4, [TimeSpan.FromMilliseconds(10)], TimeSpan.FromSeconds(3))
);
using IHost host = builder.Build();
await host.StartAsync();
IMessagePublisher publisher = host.Services.GetRequiredService<IMessagePublisher>();
while (await Console.In.ReadLineAsync() is { } name)
{
    await publisher.PublishAsync("jobs", new Job(name), new PublishOptions { Delay = name == "delayed" ? TimeSpan.FromSeconds(1) : null });
    Console.WriteLine($"published {name}");
}

await host.StopAsync();

static async Task HandleAsync(Job job, CancellationToken cancellationToken)
{
    Console.WriteLine($"started {job.Name}");
    while (job.Name.StartsWith('/') && !File.Exists(job.Name))
    {
        await Task.Delay(200, cancellationToken);
    }

    Console.WriteLine(job.Name == "fail" ? throw new InvalidOperationException("out of stock") : $"done {job.Name}");
}
