using GoQueue.Client;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Runs the relay while this instance holds the lease, and otherwise waits as a standby.</summary>
internal sealed class OutboxService<TContext>(
    OutboxStore<TContext> store,
    OutboxRelay<TContext> relay,
    IEnumerable<OutboxSignal> signals,
    IOptions<GoQueueOptions> goqueue,
    OutboxLog log
) : BackgroundService
    where TContext : DbContext
{
    private readonly OutboxSignal signal = signals.First(static one => one.ContextType == typeof(TContext));

    private static string Name => typeof(TContext).Name;

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (!await store.IsMappedAsync().ConfigureAwait(false))
        {
            throw new InvalidOperationException($"{Name} has no outbox tables: call modelBuilder.AddGoQueueOutbox() in OnModelCreating");
        }

        if (store.Options.RunRelay && goqueue.Value.Producer.Acks != ProducerAcks.All)
        {
            throw new InvalidOperationException(
                "The outbox requires GoQueue:Producer:Acks to be All, because it deletes acknowledged messages"
            );
        }

        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!store.Options.RunRelay)
        {
            return;
        }

        await RepeatAsync(CompeteAsync, stoppingToken).ConfigureAwait(false);
        using CancellationTokenSource limit = new(store.Options.LeaseDuration);
        await store.ReleaseLeaseAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // After a failure, the lease expires instead.
    }

    private async Task CompeteAsync(CancellationToken stop)
    {
        bool holdsLease = await store.TryAcquireLeaseAsync(stop).ConfigureAwait(false);
        if (!holdsLease)
        {
            await Task.Delay(store.Options.PollInterval, stop).ConfigureAwait(false);
            return;
        }

        log.LeaseAcquired(Name);
        using CancellationTokenSource leased = CancellationTokenSource.CreateLinkedTokenSource(stop);
        CancellationToken token = leased.Token;
        Task relaying = Task.Run(() => RepeatAsync(RelayAsync, token), CancellationToken.None);
        try
        {
            while (holdsLease)
            {
                await Task.Delay(store.Options.LeaseDuration / 3, stop).ConfigureAwait(false);
                holdsLease = await store.TryAcquireLeaseAsync(stop).ConfigureAwait(false);
            }

            log.LeaseLost(Name);
        }
        finally
        {
            await leased.CancelAsync().ConfigureAwait(false);
            await relaying.ConfigureAwait(false);
        }
    }

    private async Task RelayAsync(CancellationToken stop)
    {
        if (await relay.RelayBatchAsync(stop).ConfigureAwait(false) == 0)
        {
            await signal.WaitAsync(store.Options.PollInterval, stop).ConfigureAwait(false);
        }
    }

    private async Task RepeatAsync(Func<CancellationToken, Task> step, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await step(stop).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                if (!stop.IsCancellationRequested)
                {
                    log.RelayFailed(failure, Name);
                    await Task.Delay(store.Options.RetryBackoff, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
    }
}
