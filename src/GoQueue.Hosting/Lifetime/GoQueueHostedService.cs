using GoQueue.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace GoQueue.Hosting;

/// <summary>Starts and stops the subscriptions with the host.</summary>
internal sealed class GoQueueHostedService(
    IServiceProvider services,
    IGoQueueClient client,
    HostSettings settings,
    StartupDeclarations declarations,
    IHostApplicationLifetime lifetime,
    HostingLog log
) : IHostedService, IAsyncDisposable
{
    /// <summary>The time for releasing the messages of cancelled handlers after the host's shutdown timeout.</summary>
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource stopping = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
    private readonly CancellationTokenSource hostTimeout = new();
    private Task running = Task.CompletedTask;

    public IReadOnlyList<Subscription> Subscriptions { get; private set; } = [];

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _ = services.GetService<IGoQueueProducer>(); // Validates the producer options.
        Subscriptions = [.. settings.Options.Handlers.GroupBy(static handler => (handler.Group, handler.Topic)).Select(Subscribe)];
        try
        {
            await declarations.EnsureCompletedAsync(settings.Options.StartupTimeout, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException failure) when (StartupDeclarations.IsTransient(failure))
        {
            log.StartingWithoutBroker();
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            return;
        }

        running = Task.WhenAll(Subscriptions.Select(one => one.RunAsync(declarations.Completion, stopping.Token, hostTimeout.Token)));
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisposeAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (hostTimeout.IsCancellationRequested)
        {
            return;
        }

        await stopping.CancelAsync().ConfigureAwait(false);
        _ = hostTimeout.CancelAsync(); // Not awaited: it runs the handlers' cancellation callbacks, which may block.
        await running.WaitAsync(ReleaseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.IsCompleted)
        {
            log.StopTimedOut();
        }
    }

    private Subscription Subscribe(IGrouping<(string Group, string Topic), HandlerRegistration> handlers)
    {
        (string group, string topic) = handlers.Key;
        GroupOptions options = settings.Options.Groups[group];
        MessageDispatcher dispatcher = new(
            group,
            options,
            services.GetRequiredService<IServiceScopeFactory>(),
            services.GetRequiredService<IMessageSerializer>(),
            settings.Options.Middleware,
            log
        );
        foreach (HandlerRegistration handler in handlers)
        {
            dispatcher.Add(handler);
        }

        return new Subscription(client, options.ToConsumerOptions(group, topic, dispatcher.HasBatchHandler), dispatcher, log);
    }
}
