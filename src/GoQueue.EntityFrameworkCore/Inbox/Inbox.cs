using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using GoQueue.Client;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// Runs a handler in a transaction that also inserts the message's inbox row. The row is inserted first, so its primary key makes a
/// concurrent duplicate wait for the outcome of that transaction.
/// </summary>
[StackTraceHidden]
internal sealed class Inbox<TContext>(
    IOptionsMonitor<InboxOptions> monitor,
    InboxCleaner<TContext> cleaner,
    IEnumerable<IOutboxDatabases> outboxes,
    OutboxLog log
) : IMessageMiddleware
    where TContext : DbContext
{
    private readonly InboxOptions options = monitor.Get(OptionsName);

    public static string OptionsName => typeof(TContext).FullName!;

    public async Task InvokeAsync(object message, MessageContext context, Func<Task> next, CancellationToken cancellationToken)
    {
        if (!options.Covers(context.Group))
        {
            await next().ConfigureAwait(false);
            return;
        }

        TContext db = context.Services.GetRequiredService<TContext>();
        Guid id = IdOf(context);
        await db.Database.CreateExecutionStrategy().ExecuteAsync(TryAsync, cancellationToken).ConfigureAwait(false);
        outboxes.FirstOrDefault(one => one.ContextType.IsInstanceOfType(db))?.Wake(db);
        await cleaner.CleanIfDueAsync(db, cancellationToken).ConfigureAwait(false);

        async Task TryAsync(CancellationToken cancel)
        {
            if (HasFailed(context))
            {
                return;
            }

            try
            {
                await ProcessAsync(db, id, context, next, cancel).ConfigureAwait(false);
            }
            catch
            {
                db.ChangeTracker.Clear(); // Neither a retry nor outer middleware may save the changes of the failed try.
                throw;
            }
        }
    }

    /// <summary>
    /// A message id also identifies copies at other offsets. It is combined with the key and the type, because applications reuse one
    /// business id for several messages. Without an id, the timestamp distinguishes the same offset in a re-created topic.
    /// </summary>
    private static Guid IdOf(MessageContext context)
    {
        GroupMessage delivery = context.Delivery;
        string?[] identity = context.MessageId is { } id
            ?
            [
                id,
                delivery.Key is null ? null : Convert.ToBase64String(delivery.Key),
                context.GetHeader("message-type"),
                .. UniqueHeader.Of(delivery.Headers, id) is { } run ? [run] : Array.Empty<string>(),
            ]
            : [$"{delivery.Partition}/{delivery.Offset}/{delivery.Timestamp.ToUnixTimeMilliseconds()}"];
        string? scheduledRun = context.GetHeader("goqueue-schedule") is null ? null : context.GetHeader("goqueue-deliver-at");
        string?[] parts = [context.Group, delivery.Topic, scheduledRun, .. identity];
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(parts.Select(static part => $"{part?.Length}:{part}"))));
        return new Guid(hash.AsSpan(0, 16));
    }

    private static bool HasFailed(MessageContext context) => context.Delivery.Outcome is not (null or MessageOutcome.Acknowledged);

    private static Task<bool> ContainsAsync(TContext db, Guid id, CancellationToken cancellationToken) =>
        db.Set<InboxMessage>().IgnoreQueryFilters().AnyAsync(row => row.Id == id, cancellationToken);

    /// <summary>
    /// A handler can catch an error that has aborted the transaction. PostgreSQL then turns the commit into a rollback without an error,
    /// but rejects this query. In a database that rolls back immediately, the row is missing.
    /// </summary>
    private static async Task EnsureNotAbortedAsync(TContext db, Guid id, CancellationToken cancellationToken)
    {
        if (!await ContainsAsync(db, id, cancellationToken).ConfigureAwait(false))
        {
            throw new InvalidOperationException("The handler returned, but the database has rolled back the inbox's transaction");
        }
    }

    private async Task ProcessAsync(TContext db, Guid id, MessageContext context, Func<Task> next, CancellationToken cancellationToken)
    {
        if (await ContainsAsync(db, id, cancellationToken).ConfigureAwait(false))
        {
            Skip(context);
            return;
        }

        IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            try
            {
                ModelConventions.Add(db, new InboxMessage { Id = id, ProcessedAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() });
                await db.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (DbUpdateException)
            {
                await transaction.RollbackAsync(cancellationToken).ConfigureAwait(false);
                db.ChangeTracker.Clear();
                if (!await ContainsAsync(db, id, cancellationToken).ConfigureAwait(false))
                {
                    throw;
                }

                Skip(context); // A concurrent delivery has committed.
                return;
            }

            await new TransactionWatchdog(db, transaction, log).RunAsync(next, cancellationToken).ConfigureAwait(false);
            if (HasFailed(context))
            {
                db.ChangeTracker.Clear();
                return;
            }

            cancellationToken.ThrowIfCancellationRequested();
            await EnsureNotAbortedAsync(db, id, cancellationToken).ConfigureAwait(false);
            await db.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void Skip(MessageContext context) =>
        log.Duplicate(context.Group, context.Delivery.Topic, context.Delivery.Partition, context.Delivery.Offset);
}
