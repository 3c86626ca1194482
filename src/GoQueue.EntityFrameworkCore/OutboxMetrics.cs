using System.Diagnostics.Metrics;
using Microsoft.EntityFrameworkCore;

namespace GoQueue.EntityFrameworkCore;

/// <summary>The gauges of one context's outboxes. The databases are queried only while a listener collects the gauges.</summary>
internal sealed class OutboxMetrics<TContext>(OutboxDatabases<TContext> databases, IMeterFactory meters)
    where TContext : DbContext
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Never throws.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        Meter meter = meters.Create("GoQueue.EntityFrameworkCore");
        Instrument[] gauges =
        [
            meter.CreateObservableGauge(
                "goqueue.outbox.backlog",
                () => Observe(static backlog => backlog.Messages),
                "{message}",
                "The messages that wait in the outbox"
            ),
            meter.CreateObservableGauge(
                "goqueue.outbox.oldest_message.age",
                () => Observe(static backlog => backlog.OldestAge.TotalSeconds),
                "s",
                "The time since the oldest message in the outbox was added"
            ),
        ];
        while (!stop.IsCancellationRequested)
        {
            if (Array.Exists(gauges, static gauge => gauge.Enabled))
            {
                // A database that cannot be queried has no measurement. The health check reports the error.
                Task measuring = Parallel.ForEachAsync(databases.Stores, stop, static async (store, cancel) =>
                    await ((Task)store.MeasureAsync(cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)
                );
                await measuring.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await Task.Delay(Interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private IEnumerable<Measurement<T>> Observe<T>(Func<OutboxBacklog, T> valueOf)
        where T : struct
    {
        foreach (OutboxStore<TContext> store in databases.Stores)
        {
            if (store.Backlog is { } backlog)
            {
                KeyValuePair<string, object?> context = new("context", typeof(TContext).Name);
                yield return store.Tenant.Length == 0
                    ? new Measurement<T>(valueOf(backlog), context)
                    : new Measurement<T>(valueOf(backlog), context, new("tenant", store.Tenant));
            }
        }
    }
}
