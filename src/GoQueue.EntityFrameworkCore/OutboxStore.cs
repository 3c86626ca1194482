using System.Data.Common;
using GoQueue.Contracts.V1;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.EntityFrameworkCore;

/// <summary>The state of an outbox table.</summary>
/// <param name="Error">The error of a failed message, or null.</param>
/// <param name="HasRelay">Whether an instance holds the lease.</param>
internal sealed record OutboxBacklog(long Messages, TimeSpan OldestAge, string? Error, bool HasRelay);

/// <summary>The outbox of one database, as the application's calls use it.</summary>
internal interface IOutboxStore
{
    OutboxSignal Signal { get; }

    /// <summary>Returns the job of a row that waits for the relay, or null.</summary>
    /// <param name="token">The token of a unique job; null matches every row with the id.</param>
    Task<Job?> FindWaitingAsync(string topic, string id, string? token, CancellationToken cancellationToken);
}

/// <summary>The relay's operations on one database. Each uses its own context, so they can run concurrently.</summary>
/// <param name="tenant">Empty for the context's default database.</param>
internal sealed class OutboxStore<TContext>(IServiceScopeFactory scopes, OutboxOptions options, string tenant) : IOutboxStore
    where TContext : DbContext
{
    private const int MaxErrorLength = 1000;

    /// <summary>Fits the column of a table that was created with a model-wide length limit.</summary>
    private const int ShortErrorLength = 32;

    private readonly Guid owner = Guid.NewGuid();
    private volatile Sighting? oldest;

    public OutboxOptions Options => options;

    public string Tenant => tenant;

    public string Name => tenant.Length == 0 ? typeof(TContext).Name : $"{typeof(TContext).Name} (tenant {tenant})";

    /// <summary>The <see cref="DatabaseIdentity"/>; null before <see cref="Identify"/>.</summary>
    public string? Identity { get; private set; }

    public OutboxSignal Signal { get; } = new();

    public FailureStreak LeaseFailures { get; } = new();

    public FailureStreak RelayFailures { get; } = new();

    /// <summary>The result of the last <see cref="MeasureAsync"/>; null if it failed.</summary>
    public OutboxBacklog? Backlog { get; private set; }

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Checks the model and sets <see cref="Identity"/>, without connecting to the database.</summary>
    public void Identify()
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        try
        {
            TContext db = ContextIn(scope.ServiceProvider, out bool isOwned);
            using TContext? owned = isOwned ? db : null;
            if (db.Model.FindEntityType(typeof(OutboxMessage)) is not { } entity)
            {
                throw new InvalidOperationException(
                    $"{Name} has no outbox tables: call modelBuilder.AddGoQueueOutbox() in OnModelCreating"
                );
            }

            if (entity.GetProperty(nameof(OutboxMessage.Id)).ValueGenerated == ValueGenerated.Never)
            {
                throw new InvalidOperationException(
                    $"The outbox of {Name} needs generated ids: call AddGoQueueOutbox() at the end of OnModelCreating"
                );
            }

            Identity = DatabaseIdentity.Of<OutboxMessage>(db, includesUser: options.Tenants is not null);
        }
        finally
        {
            _ = scope.DisposeAsync().AsTask(); // A synchronous call fails if a service has only DisposeAsync.
        }
    }

    /// <summary>Acquires or renews the lease. Returns false if another instance holds it.</summary>
    public Task<bool> TryAcquireLeaseAsync(CancellationToken cancellationToken) =>
        WithContextAsync(async db =>
        {
            long now = Now;
            long expiresAt = now + (long)Options.LeaseDuration.TotalMilliseconds;
            IQueryable<OutboxLease> leases = All<OutboxLease>(db);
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
                ModelConventions.Add(db, new OutboxLease { Owner = owner, ExpiresAt = expiresAt });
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
            All<OutboxLease>(db)
                .Where(lease => lease.Owner == owner)
                .ExecuteUpdateAsync(static set => set.SetProperty(lease => lease.ExpiresAt, 0L), cancellationToken)
        );

    /// <summary>
    /// Reads the oldest rows whose key, or else id, is not blocked by a failed row, and the failed rows that are due. The separate limits
    /// keep failed rows from filling every batch. A relay that has lost its lease reads nothing.
    /// </summary>
    public Task<List<OutboxMessage>> ReadBatchAsync(CancellationToken cancellationToken) =>
        WithContextAsync(async db =>
        {
            long now = Now;
            IQueryable<OutboxMessage> rows = All<OutboxMessage>(db);
            IQueryable<OutboxLease> leases = All<OutboxLease>(db);
            IQueryable<OutboxMessage> failed = rows.Where(row => row.RetryAt != null);
            IQueryable<OutboxMessage> unblocked = rows.Where(row =>
                leases.Any(lease => lease.Owner == owner)
                && !failed.Any(earlier =>
                    earlier.Key != null && row.Key != null && earlier.Key == row.Key && earlier.Topic == row.Topic && earlier.Id < row.Id
                )
                && !failed.Any(earlier =>
                    earlier.Key == null
                    && row.Key == null
                    && earlier.MessageId == row.MessageId
                    && earlier.Topic == row.Topic
                    && earlier.Id < row.Id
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

    public Task<Job?> FindWaitingAsync(string topic, string id, string? token, CancellationToken cancellationToken) =>
        WithContextAsync(async db =>
        {
            // The token is compared in memory, because a column of a JSON type has no text search.
            var rows = await All<OutboxMessage>(db)
                .Where(row => row.MessageId == id && row.Topic == topic)
                .OrderBy(static row => row.Id)
                .Select(static row => new { row.Headers, row.LastError })
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
            if (rows.Find(row => token is null || row.Headers.Contains(token, StringComparison.Ordinal)) is not { } own)
            {
                return null;
            }

            Job job = new()
            {
                Topic = topic,
                Partition = -1,
                Offset = -1,
                State = JobState.Waiting,
            };
            if (own.LastError is not null)
            {
                job.Error = own.LastError;
            }

            return job;
        });

    public Task SetSentAtAsync(IEnumerable<OutboxMessage> messages, long? sentAt, CancellationToken cancellationToken) =>
        ChangeAsync(messages, rows => rows.ExecuteUpdateAsync(set => set.SetProperty(row => row.SentAt, sentAt), cancellationToken));

    /// <summary>Hides the rows, and the later rows of their keys, from the relay for one backoff.</summary>
    /// <param name="error">Null if nothing has failed yet.</param>
    public async Task PostponeAsync(IEnumerable<OutboxMessage> messages, string? error, CancellationToken cancellationToken)
    {
        long retryAt = Now + (long)Options.RetryBackoff.TotalMilliseconds;
        try
        {
            await UpdateAsync(error?[..Math.Min(error.Length, MaxErrorLength)]).ConfigureAwait(false);
        }
        catch (DbException) when (error?.Length > ShortErrorLength)
        {
            await UpdateAsync(error[..ShortErrorLength]).ConfigureAwait(false);
        }

        Task UpdateAsync(string? text) =>
            ChangeAsync(messages, rows =>
                rows.ExecuteUpdateAsync(
                    set => set.SetProperty(row => row.RetryAt, retryAt).SetProperty(row => row.LastError, text),
                    cancellationToken
                )
            );
    }

    public Task DeleteAsync(IEnumerable<OutboxMessage> messages, CancellationToken cancellationToken) =>
        ChangeAsync(messages, rows => rows.ExecuteDeleteAsync(cancellationToken));

    public async Task<OutboxBacklog> MeasureAsync(CancellationToken cancellationToken)
    {
        OutboxBacklog? measured = null;
        try
        {
            return measured = await WithContextAsync(db => QueryBacklogAsync(db, cancellationToken)).ConfigureAwait(false);
        }
        finally
        {
            Backlog = measured;
        }
    }

    /// <summary>A query filter that the application puts on every entity must not hide rows from the relay.</summary>
    private static IQueryable<T> All<T>(TContext db)
        where T : class => db.Set<T>().IgnoreQueryFilters().AsNoTracking();

    private async Task<OutboxBacklog> QueryBacklogAsync(TContext db, CancellationToken cancellationToken)
    {
        IQueryable<OutboxMessage> rows = All<OutboxMessage>(db);
        var first = await rows.OrderBy(static row => row.Id)
            .Select(static row => new { row.MessageId, row.Headers })
            .FirstOrDefaultAsync(cancellationToken)
            .ConfigureAwait(false);
        if (first is null)
        {
            return new OutboxBacklog(0, TimeSpan.Zero, null, HasRelay: true);
        }

        // A row from an earlier release has no time, so its age counts from when this process first saw it.
        long now = Now;
        Sighting seen = oldest = oldest?.MessageId == first.MessageId ? oldest : new Sighting(first.MessageId, now);
        long savedAt = OutboxWriter.SavedAtOf(first.Headers) ?? seen.At;
        long count = await rows.LongCountAsync(cancellationToken).ConfigureAwait(false);
        string? error = await rows.Where(static row => row.RetryAt != null && row.LastError != null)
            .OrderBy(static row => row.RetryAt)
            .Select(static row => row.LastError)
            .FirstOrDefaultAsync(cancellationToken)
            .ConfigureAwait(false);
        bool hasRelay = await All<OutboxLease>(db).AnyAsync(lease => lease.ExpiresAt > now, cancellationToken).ConfigureAwait(false);
        return new OutboxBacklog(count, TimeSpan.FromMilliseconds(Math.Max(0, now - savedAt)), error, hasRelay);
    }

    private Task ChangeAsync(IEnumerable<OutboxMessage> messages, Func<IQueryable<OutboxMessage>, Task<int>> change)
    {
        List<long> ids = [.. messages.Select(static message => message.Id)];
        return ids.Count == 0
            ? Task.CompletedTask
            : WithContextAsync(db => change(All<OutboxMessage>(db).Where(row => ids.Contains(row.Id))));
    }

    private async Task<T> WithContextAsync<T>(Func<TContext, Task<T>> work)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            TContext db = ContextIn(scope.ServiceProvider, out bool isOwned);
            try
            {
                return await work(db).ConfigureAwait(false);
            }
            finally
            {
                if (isOwned)
                {
                    await db.DisposeAsync().ConfigureAwait(false);
                }
            }
        }
    }

    /// <param name="isOwned">Whether the caller must dispose the context, because a factory created it.</param>
    private TContext ContextIn(IServiceProvider scope, out bool isOwned)
    {
        options.Tenants?.Select(scope, tenant);
        TContext? scoped = scope.GetService<TContext>();
        isOwned = scoped is null;
        return scoped ?? scope.GetRequiredService<IDbContextFactory<TContext>>().CreateDbContext();
    }

    private sealed record Sighting(string MessageId, long At);
}
