using GoQueue.Client;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Runs a lease holder for each database, follows the list of tenants, and refreshes the metrics.</summary>
internal sealed class OutboxService<TContext>(
    OutboxDatabases<TContext> databases,
    OutboxMetrics<TContext> metrics,
    IServiceProvider services,
    IOptions<GoQueueOptions> goqueue,
    OutboxLog log
) : BackgroundService
    where TContext : DbContext
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<OutboxStore<TContext>, (CancellationTokenSource Stop, Task Running)> holders = [];

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (databases.Options.Tenants is null)
        {
            databases.Refresh(rereadsKnown: false); // A model without the outbox fails the startup.
        }

        if (databases.Options.RunRelay && goqueue.Value.Producer.Acks != ProducerAcks.All)
        {
            throw new InvalidOperationException(
                "The outbox requires GoQueue:Producer:Acks to be All, because it deletes acknowledged messages"
            );
        }

        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Task measuring = metrics.RunAsync(stoppingToken);
        while (!stoppingToken.IsCancellationRequested)
        {
            Refresh();
            if (databases.Options.RunRelay)
            {
                await FollowDatabasesAsync(stoppingToken).ConfigureAwait(false);
            }

            await databases.Added.WaitAsync(RefreshInterval, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(holders.Values.Select(static holder => holder.Running).Append(measuring)).ConfigureAwait(false);
    }

    private void Refresh()
    {
        try
        {
            databases.Refresh(rereadsKnown: false);
        }
        catch (Exception failure)
        {
            databases.Problem = $"the tenants cannot be listed: {failure.Message}";
            log.RelayFailed(failure, typeof(TContext).Name);
        }
    }

    private async Task FollowDatabasesAsync(CancellationToken stoppingToken)
    {
        IReadOnlyCollection<OutboxStore<TContext>> stores = databases.Stores;
        foreach (OutboxStore<TContext> store in stores.Where(store => !holders.ContainsKey(store)))
        {
            CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            OutboxLeaseHolder<TContext> holder = new(store, services, log);
            holders[store] = (stop, Task.Run(() => holder.RunAsync(stop.Token), CancellationToken.None));
        }

        foreach (OutboxStore<TContext> store in holders.Keys.Except(stores).ToArray())
        {
            log.TenantRemoved(store.Name);
            (CancellationTokenSource stop, Task running) = holders[store];
            await stop.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(false);
            stop.Dispose();
            holders.Remove(store);
        }
    }
}
