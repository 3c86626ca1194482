using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace GoQueue.EntityFrameworkCore;

/// <summary>The relay's database operations. Each uses its own context, so they can run concurrently.</summary>
internal sealed class OutboxStore<TContext>(IServiceScopeFactory scopes, IOptionsMonitor<OutboxOptions> options)
    where TContext : DbContext
{
    private readonly Guid owner = Guid.NewGuid();

    public static string OptionsName => typeof(TContext).FullName!;

    public OutboxOptions Options { get; } = options.Get(OptionsName);

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public Task<bool> IsMappedAsync() =>
        WithContextAsync(static db => Task.FromResult(db.Model.FindEntityType(typeof(OutboxLease)) is not null));

    /// <summary>Acquires or renews the lease. Returns false if another instance holds it.</summary>
    public Task<bool> TryAcquireLeaseAsync(CancellationToken cancellationToken) =>
        WithContextAsync(async db =>
        {
            long now = Now;
            long expiresAt = now + (long)Options.LeaseDuration.TotalMilliseconds;
            DbSet<OutboxLease> leases = db.Set<OutboxLease>();
            int updated = await leases
                .Where(lease => lease.Owner == owner || lease.ExpiresAt <= now)
                .ExecuteUpdateAsync(
                    set => set.SetProperty(lease => lease.Owner, owner).SetProperty(lease => lease.ExpiresAt, expiresAt),
                    cancellationToken
                )
                .ConfigureAwait(false);
            if (updated > 0 || await leases.AnyAsync(cancellationToken).ConfigureAwait(false))
            {
                return updated > 0;
            }

            // The seeded row is missing, for example because a test emptied all tables.
            try
            {
                leases.Add(new OutboxLease { Owner = owner, ExpiresAt = expiresAt });
                await db.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
                return true;
            }
            catch (DbUpdateException)
            {
                if (await leases.AnyAsync(cancellationToken).ConfigureAwait(false))
                {
                    return false; // Another instance inserted the row first.
                }

                throw;
            }
        });

    public Task ReleaseLeaseAsync(CancellationToken cancellationToken) =>
        WithContextAsync(db =>
            db.Set<OutboxLease>()
                .Where(lease => lease.Owner == owner)
                .ExecuteUpdateAsync(static set => set.SetProperty(lease => lease.ExpiresAt, 0L), cancellationToken)
        );

    /// <summary>
    /// Reads the oldest rows whose key is not blocked by a failed row, and the failed rows that are due. The separate limits keep failed
    /// rows from filling every batch.
    /// </summary>
    public Task<List<OutboxMessage>> ReadBatchAsync(CancellationToken cancellationToken) =>
        WithContextAsync(async db =>
        {
            long now = Now;
            IQueryable<OutboxMessage> rows = db.Set<OutboxMessage>().AsNoTracking();
            IQueryable<OutboxMessage> failed = rows.Where(row => row.RetryAt != null);
            IQueryable<OutboxMessage> unblocked = rows.Where(row =>
                !failed.Any(earlier =>
                    earlier.Key != null && row.Key != null && earlier.Key == row.Key && earlier.Topic == row.Topic && earlier.Id < row.Id
                )
            );
            List<OutboxMessage> fresh = await unblocked
                .Where(row => row.RetryAt == null)
                .OrderBy(row => row.Id)
                .Take(Options.BatchSize)
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
            List<OutboxMessage> due = await unblocked
                .Where(row => row.RetryAt <= now)
                .OrderBy(row => row.RetryAt)
                .Take(Options.BatchSize)
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
            return fresh.UnionBy(due, static row => row.Id).OrderBy(static row => row.Id).ToList();
        });

    public Task SetSentAtAsync(IEnumerable<OutboxMessage> messages, long? sentAt, CancellationToken cancellationToken) =>
        ChangeAsync(messages, rows => rows.ExecuteUpdateAsync(set => set.SetProperty(row => row.SentAt, sentAt), cancellationToken));

    public Task SetFailedAsync(IEnumerable<OutboxMessage> messages, string error, CancellationToken cancellationToken)
    {
        long retryAt = Now + (long)Options.RetryBackoff.TotalMilliseconds;
        return ChangeAsync(messages, rows =>
            rows.ExecuteUpdateAsync(
                set => set.SetProperty(row => row.RetryAt, retryAt).SetProperty(row => row.LastError, error),
                cancellationToken
            )
        );
    }

    public Task DeleteAsync(IEnumerable<OutboxMessage> messages, CancellationToken cancellationToken) =>
        ChangeAsync(messages, rows => rows.ExecuteDeleteAsync(cancellationToken));

    public Task<string?> FindErrorAsync(CancellationToken cancellationToken) =>
        WithContextAsync(db =>
            db.Set<OutboxMessage>()
                .Where(row => row.RetryAt != null)
                .OrderBy(row => row.RetryAt)
                .Select(row => row.LastError)
                .FirstOrDefaultAsync(cancellationToken)
        );

    private Task ChangeAsync(IEnumerable<OutboxMessage> messages, Func<IQueryable<OutboxMessage>, Task<int>> change)
    {
        List<long> ids = [.. messages.Select(static message => message.Id)];
        return ids.Count == 0
            ? Task.CompletedTask
            : WithContextAsync(db => change(db.Set<OutboxMessage>().Where(row => ids.Contains(row.Id))));
    }

    private async Task<T> WithContextAsync<T>(Func<TContext, Task<T>> work)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            if (scope.ServiceProvider.GetService<TContext>() is { } scoped)
            {
                return await work(scoped).ConfigureAwait(false);
            }

            TContext created = scope.ServiceProvider.GetRequiredService<IDbContextFactory<TContext>>().CreateDbContext();
            await using (created.ConfigureAwait(false))
            {
                return await work(created).ConfigureAwait(false);
            }
        }
    }
}
