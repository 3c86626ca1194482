using GoQueue.Client;

namespace GoQueue.Hosting;

/// <summary>
/// Runs the consumer of one group and topic. It restarts the consumer after errors that an operator must fix, such as a revoked key.
/// </summary>
internal sealed class Subscription(IGoQueueClient client, GroupConsumerOptions options, MessageDispatcher dispatcher, HostingLog log)
{
    private static readonly TimeSpan RestartBackoff = TimeSpan.FromSeconds(5);

    // Created immediately, so that invalid options fail the application's startup.
    private IGoQueueGroupConsumer consumer = client.CreateGroupConsumer(options);
    private volatile string? problem;

    public string Topic => options.Topics[0];

    /// <summary>The error that stopped the consumer, until a restarted consumer has run for one backoff period.</summary>
    public string? Problem => problem;

    public async Task RunAsync(Task declared, CancellationToken stop, CancellationToken hostTimeout)
    {
        await declared.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using CancellationTokenRegistration logging = stop.Register(() => log.ConsumerStopping(Topic, options.Group, dispatcher.InFlight));
        while (!stop.IsCancellationRequested)
        {
            try
            {
                log.ConsumerStarting(Topic, options.Group);
                Task running = consumer.RunAsync((message, cancel) => dispatcher.DispatchAsync(message, cancel, hostTimeout), stop);
                await running.WaitAsync(RestartBackoff, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                problem = running.IsFaulted ? problem : null;
                await running.ConfigureAwait(false);
                break;
            }
            catch (Exception failure)
            {
                problem = $"group '{options.Group}' cannot consume topic '{Topic}': {failure.Message}";
                log.ConsumerFailed(failure, Topic, options.Group, RestartBackoff);
                await consumer.DisposeAsync().ConfigureAwait(false);
                consumer = client.CreateGroupConsumer(options);
                await Task.Delay(RestartBackoff, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await consumer.DisposeAsync().ConfigureAwait(false);
    }
}
