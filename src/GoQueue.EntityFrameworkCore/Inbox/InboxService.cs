using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// Checks the inbox's setup before any handler starts, and cleans the context's default database while no messages arrive.
/// </summary>
internal sealed class InboxService<TContext>(
    IOptionsMonitor<InboxOptions> monitor,
    IOptions<GoQueueOptions> goqueue,
    IServiceScopeFactory scopes,
    IServiceProviderIsService registered,
    InboxCleaner<TContext> cleaner,
    IServiceCollection registrations
) : BackgroundService, IHostedLifecycleService
    where TContext : DbContext
{
    private bool hasDefaultDatabase;

    private static string Name => typeof(TContext).Name;

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        InboxOptions options = monitor.Get(Inbox<TContext>.OptionsName);
        List<HandlerDescription> handlers = [.. goqueue.Value.DescribeHandlers()];
        if (options.Groups.FirstOrDefault(group => !handlers.Exists(handler => handler.Group == group)) is { } unknown)
        {
            throw new InvalidOperationException($"AddInbox names the group '{unknown}', which has no handler in this application");
        }

        if (handlers.Find(handler => handler.IsBatch && options.Covers(handler.Group)) is { } batched)
        {
            throw new InvalidOperationException(
                $"The inbox does not support the batch handler of group '{batched.Group}'; pass the names of the other groups to AddInbox"
            );
        }

        // With any other lifetime, the handler would write outside the inbox's transaction.
        ServiceDescriptor? context = registrations.LastOrDefault(static one => one.ServiceType == typeof(TContext) && !one.IsKeyedService);
        if (!registered.IsService(typeof(TContext)) || context is { Lifetime: not ServiceLifetime.Scoped })
        {
            throw new InvalidOperationException(
                $"The inbox shares a scoped {Name} with the handler: register it with AddDbContext and the default lifetime"
            );
        }

        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            TContext? db = OpenDefault(scope.ServiceProvider);
            hasDefaultDatabase = db is not null;
            if (db is not null && db.Model.FindEntityType(typeof(InboxMessage)) is null)
            {
                throw new InvalidOperationException($"{Name} has no inbox table: call modelBuilder.AddGoQueueInbox() in OnModelCreating");
            }
        }
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (bool hasMore = false; hasDefaultDatabase && !stoppingToken.IsCancellationRequested; )
        {
            await Task.Delay(hasMore ? TimeSpan.Zero : cleaner.Interval, stoppingToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stoppingToken.IsCancellationRequested)
            {
                return;
            }

            AsyncServiceScope scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                hasMore =
                    OpenDefault(scope.ServiceProvider) is { } db && await cleaner.CleanIfDueAsync(db, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns null if the application cannot create the context without a tenant.</summary>
    private static TContext? OpenDefault(IServiceProvider scope)
    {
        try
        {
            TContext db = scope.GetRequiredService<TContext>();
            return DatabaseIdentity.Of<InboxMessage>(db, includesUser: false).Length > 0 ? db : null;
        }
        catch (Exception)
        {
            return null; // Any other cause also fails the deliveries, which report it.
        }
    }
}
