using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Options;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// Deletes expired inbox rows. It runs after deliveries, through their contexts, and therefore reaches the database of every active tenant.
/// Thread-safe.
/// </summary>
internal sealed class InboxCleaner<TContext>(IOptionsMonitor<InboxOptions> monitor, OutboxLog log)
    where TContext : DbContext
{
    /// <summary>Bounds the time that a cleanup adds to a delivery.</summary>
    private const int MaxRows = 1000;

    private const int MaxDatabases = 10_000;

    private readonly TimeSpan retention = monitor.Get(Inbox<TContext>.OptionsName).Retention;
    private readonly ConcurrentDictionary<string, long> dueAt = new(StringComparer.Ordinal);

    public TimeSpan Interval => retention < TimeSpan.FromMinutes(1) ? retention : TimeSpan.FromMinutes(1);

    /// <summary>Returns true if more rows may have expired. Never throws, because the delivery has already committed.</summary>
    public async Task<bool> CleanIfDueAsync(TContext db, CancellationToken cancellationToken)
    {
        try
        {
            string database = DatabaseIdentity.Of<InboxMessage>(db, includesUser: true);
            if (!TryTakeTurn(database))
            {
                return false;
            }

            long expired = (DateTimeOffset.UtcNow - retention).ToUnixTimeMilliseconds();
            int deleted = await db.Set<InboxMessage>()
                .IgnoreQueryFilters()
                .Where(row => row.ProcessedAt < expired)
                .OrderBy(static row => row.ProcessedAt)
                .Take(MaxRows)
                .ExecuteDeleteAsync(cancellationToken)
                .ConfigureAwait(false);
            return deleted == MaxRows && dueAt.TryRemove(database, out _);
        }
        catch (Exception failure)
        {
            if (!cancellationToken.IsCancellationRequested)
            {
                log.CleanupFailed(failure, typeof(TContext).Name);
            }

            return false;
        }
    }

    private bool TryTakeTurn(string database)
    {
        long now = Environment.TickCount64;
        long next = now + (long)Interval.TotalMilliseconds;
        if (dueAt.TryGetValue(database, out long due))
        {
            return due <= now && dueAt.TryUpdate(database, next, due);
        }

        if (dueAt.Count >= MaxDatabases)
        {
            dueAt.Clear();
        }

        return dueAt.TryAdd(database, next);
    }
}
