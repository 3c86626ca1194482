using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Follows the commands that a handler runs through its context, so that another thread can stop them.</summary>
internal sealed class HandlerCommands : IDisposable
{
    private static readonly ConditionalWeakTable<DbContext, HandlerCommands> ByContext = [];

    private readonly DbContext db;
    private volatile DbCommand? lastCommand;
    private volatile DbDataReader? lastReader;
    private volatile bool isStopped;

    public HandlerCommands(DbContext db)
    {
        this.db = db;
        ByContext.AddOrUpdate(db, this);
    }

    public static IInterceptor Interceptor { get; } = new CommandInterceptor();

    /// <summary>Cancels the running command and rejects all later commands.</summary>
    public void Stop()
    {
        isStopped = true;
        try
        {
            lastCommand?.Cancel();
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or DbException)
        {
            // The command has already ended, or ends at its command timeout.
        }
    }

    /// <summary>Ends a query whose results the handler is enumerating. No operation of the context may be running.</summary>
    public Task CloseReaderAsync() => Interlocked.Exchange(ref lastReader, null)?.CloseAsync() ?? Task.CompletedTask;

    public void Dispose() => ByContext.Remove(db);

    private sealed class CommandInterceptor : DbCommandInterceptor
    {
        public override DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
        {
            HandlerCommands? commands = Of(eventData);
            if (commands is { isStopped: true })
            {
                throw new OperationCanceledException("The handler was cancelled, and the inbox rolls back its transaction");
            }

            commands?.lastCommand = result;
            return result;
        }

        public override DbDataReader ReaderExecuted(DbCommand command, CommandExecutedEventData eventData, DbDataReader result)
        {
            Of(eventData)?.lastReader = result;
            return result;
        }

        public override ValueTask<DbDataReader> ReaderExecutedAsync(
            DbCommand command,
            CommandExecutedEventData eventData,
            DbDataReader result,
            CancellationToken cancellationToken = default
        )
        {
            Of(eventData)?.lastReader = result;
            return ValueTask.FromResult(result);
        }

        public override InterceptionResult DataReaderDisposing(
            DbCommand command,
            DataReaderDisposingEventData eventData,
            InterceptionResult result
        )
        {
            Of(eventData)?.lastReader = null; // A provider can reuse the object for the next command.
            return result;
        }

        private static HandlerCommands? Of(DbContextEventData eventData) =>
            eventData.Context is { } context && ByContext.TryGetValue(context, out HandlerCommands? commands) ? commands : null;
    }
}
