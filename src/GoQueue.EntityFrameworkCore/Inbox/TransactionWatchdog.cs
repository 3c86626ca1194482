using System.Data;
using System.Data.Common;
using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// Rolls back the transaction of a handler that ignores its cancellation, so that its locks do not block the redelivery. The handler still
/// has the context, and a write after a plain rollback would commit on its own. The watchdog therefore:
/// 1. stops the handler's commands;
/// 2. enters the context's critical section, because a connection is not thread-safe;
/// 3. closes the connection, which rolls back, and keeps it closed until the handler returns.
/// </summary>
[StackTraceHidden]
internal sealed class TransactionWatchdog(DbContext db, IDbContextTransaction transaction, OutboxLog log)
{
    /// <summary>Shorter than the time after which Hosting settles the message, so that the redelivery rarely waits.</summary>
    private static readonly TimeSpan CancellationGrace = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly IConcurrencyDetector detector = db.GetService<IConcurrencyDetector>();
    private readonly TaskCompletionSource returned = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits even for a hung handler, because the end of the scope would pass a pooled context to another delivery.</summary>
    public async Task RunAsync(Func<Task> handler, CancellationToken cancellationToken)
    {
        Task watching = WatchAsync(cancellationToken); // Started first, because the handler can block this thread.
        try
        {
            await handler().ConfigureAwait(false);
        }
        finally
        {
            returned.SetResult();
            await watching.ConfigureAwait(false);
        }
    }

    private static void CloseAgain(object sender, StateChangeEventArgs change)
    {
        if (change.CurrentState == ConnectionState.Open)
        {
            ((DbConnection)sender).Close();
        }
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        using HandlerCommands commands = new(db);
        await returned.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await returned.Task.WaitAsync(CancellationGrace, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!returned.Task.IsCompleted)
        {
            commands.Stop();
            try
            {
                using ConcurrencyDetectorCriticalSectionDisposer exclusive = detector.EnterCriticalSection();
                await commands.CloseReaderAsync().ConfigureAwait(false);
                await CloseUntilReturnedAsync(transaction.GetDbTransaction()).ConfigureAwait(false);
            }
            catch (Exception busy)
            {
                log.RollbackPostponed(busy, db.GetType().Name);
            }

            await returned.Task.WaitAsync(RetryInterval, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CloseUntilReturnedAsync(DbTransaction open)
    {
        DbConnection connection = db.Database.GetDbConnection();
        if (connection.State == ConnectionState.Open && open.SupportsSavepoints)
        {
            // Throws while the connection runs a command that bypasses the context. Closing would interfere with that command.
            await open.SaveAsync("goqueue_idle").ConfigureAwait(false);
        }

        connection.StateChange += CloseAgain;
        try
        {
            await connection.CloseAsync().ConfigureAwait(false);
            log.RolledBack(db.GetType().Name);
            await returned.Task.ConfigureAwait(false);
        }
        finally
        {
            connection.StateChange -= CloseAgain;
        }
    }
}
