using Microsoft.EntityFrameworkCore;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Runs the relay of one database while this instance holds its lease, and otherwise waits as a standby.</summary>
internal sealed class OutboxLeaseHolder<TContext>(OutboxStore<TContext> store, IServiceProvider services, OutboxLog log)
    where TContext : DbContext
{
    /// <summary>Never throws.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await RepeatAsync(CompeteAsync, store.LeaseFailures, stop).ConfigureAwait(false);
        using CancellationTokenSource limit = new(store.Options.LeaseDuration);
        await store.ReleaseLeaseAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // After a failure, it expires.
    }

    private async Task CompeteAsync(CancellationToken stop)
    {
        bool holdsLease = await store.TryAcquireLeaseAsync(stop).ConfigureAwait(false);
        store.LeaseFailures.Reset();
        if (!holdsLease)
        {
            store.RelayFailures.Reset();
            await Task.Delay(store.Options.PollInterval, stop).ConfigureAwait(false);
            return;
        }

        log.LeaseAcquired(store.Name);
        using CancellationTokenSource leased = CancellationTokenSource.CreateLinkedTokenSource(stop);
        CancellationToken token = leased.Token;
        OutboxRelay<TContext> relay = new(store, services, log);
        Task relaying = Task.Run(
            () => RepeatAsync(cancel => RelayAsync(relay, cancel), store.RelayFailures, token),
            CancellationToken.None
        );
        try
        {
            while (holdsLease)
            {
                await Task.Delay(store.Options.LeaseDuration / 3, stop).ConfigureAwait(false);
                holdsLease = await store.TryAcquireLeaseAsync(stop).ConfigureAwait(false);
            }

            log.LeaseLost(store.Name);
        }
        finally
        {
            await leased.CancelAsync().ConfigureAwait(false);
            await relaying.ConfigureAwait(false);
        }
    }

    private async Task RelayAsync(OutboxRelay<TContext> relay, CancellationToken stop)
    {
        int rows = await relay.RelayBatchAsync(stop).ConfigureAwait(false);
        store.RelayFailures.Reset();
        if (rows == 0)
        {
            await store.Signal.WaitAsync(store.Options.PollInterval, stop).ConfigureAwait(false);
        }
    }

    private async Task RepeatAsync(Func<CancellationToken, Task> step, FailureStreak failures, CancellationToken stop)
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
                    failures.Add(failure);
                    log.RelayFailed(failure, store.Name);
                    await Task.Delay(store.Options.RetryBackoff, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
    }
}
