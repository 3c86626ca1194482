using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace GoQueue.Hosting.Tests;

public sealed record OrderPlaced(int Id);

[MessageType("order.cancelled")]
public sealed record OrderCancelled(int Id);

/// <summary>Gives each test a broker, and stops the hosts that the test starts.</summary>
public abstract class HostTest : IAsyncLifetime
{
    private readonly List<IHost> hosts = [];

    protected TestBroker Broker { get; private set; } = null!;

    protected RecordedLog Log { get; } = new();

    protected TempFolder Folder { get; } = new();

    protected ConcurrentQueue<object> Handled { get; } = new();

    public async Task InitializeAsync() => Broker = await TestBroker.StartAsync();

    public async Task DisposeAsync()
    {
        foreach (IHost host in hosts)
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        await Broker.DisposeAsync();
        Folder.Dispose();
    }

    protected static Task<PublishResult> PublishAsync(IHost host, object message, PublishOptions? options = null) =>
        host.Services.GetRequiredService<IMessagePublisher>().PublishAsync("orders", message, options);

    protected static Task HealthIsAsync(IHost host, HealthStatus status) =>
        Eventually.TrueAsync(
            async () => (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status == status,
            $"the health is {status}"
        );

    protected async Task<IHost> StartAsync(Action<GoQueueBuilder> configure, params string[] settings)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateScopes = true, ValidateOnBuild = true })
        );
        builder.Configuration.AddCommandLine([$"GoQueue:Address={Broker.GrpcAddress}", "GoQueue:StartupTimeout=1m", .. settings]);
        builder.Logging.AddProvider(Log);
        configure(builder.Services.AddGoQueue());
        IHost host = builder.Build();
        hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    protected Task RecordAsync(object message, MessageContext context, CancellationToken cancellationToken)
    {
        Handled.Enqueue(message);
        return Task.CompletedTask;
    }

    protected Task HandledAsync(int count) => Eventually.TrueAsync(() => Handled.Count >= count, $"{count} messages are handled");

    protected async Task<DeadLetter> DeadLetterAsync()
    {
        await Eventually.TrueAsync(() => Broker.Client.DeadLetters.PeekAsync("orders").AnyAsync().AsTask(), "a message is dead-lettered");
        return await Broker.Client.DeadLetters.PeekAsync("orders").SingleAsync();
    }
}
