using System.Data.Common;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace GoQueue.OutboxCrashTest;

internal enum Step
{
    BeforeCommit,
    AfterCommit,
    BeforeMark,
    BeforePublish,
    MidPublish,
    BeforeDelete,
    AfterDelete,
}

internal sealed record Order(Guid Id, string Topic, string Key, int Number);

internal sealed class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
{
    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
        configurationBuilder.Properties<string>().HaveMaxLength(40);

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddGoQueueOutbox().AddGoQueueInbox().Entity<Order>();
        if (Database.IsNpgsql())
        {
            modelBuilder.UseHiLo();
        }
    }
}

/// <summary>One instance of an application with an outbox. It reports each step that it reaches.</summary>
internal sealed class Instance : IAsyncDisposable
{
    private readonly Func<Step, Task> reached;
    private readonly IHost host;

    public Instance(string broker, string database, Func<Step, Task>? reached = null, int leaseSeconds = 60)
    {
        this.reached = reached ?? (_ => Task.CompletedTask);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddDbContextFactory<OrderDb>(options =>
            (database.StartsWith("Host=") ? options.UseNpgsql(database) : options.UseSqlite(database)).AddInterceptors(
                new Commands(this.reached)
            )
        );
        builder
            .Services.AddGoQueue(broker)
            .AddOutbox<OrderDb>(outbox =>
            {
                outbox.BatchSize = 25;
                outbox.PollInterval = TimeSpan.FromMilliseconds(50);
                outbox.LeaseDuration = TimeSpan.FromSeconds(leaseSeconds);
            });
        if (reached is not null)
        {
            Type real = builder.Services.Single(service => service.ServiceType == typeof(IMessagePublisher)).ImplementationType!;
            builder.Services.AddSingleton<IMessagePublisher>(services => new Publisher(
                (IMessagePublisher)ActivatorUtilities.CreateInstance(services, real),
                reached
            ));
        }

        host = builder.Build();
    }

    public OrderDb Open() => host.Services.GetRequiredService<IDbContextFactory<OrderDb>>().CreateDbContext();

    public Task StartAsync() => host.StartAsync();

    /// <summary>Saves orders and their messages in one transaction, after one delayed message if requested.</summary>
    public async Task SaveAsync(string topic, IEnumerable<(string Key, int Number)> orders, bool withReminder = false)
    {
        await using OrderDb db = Open();
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
        if (withReminder)
        {
            db.AddOutboxMessage(topic, 0, new() { Delay = TimeSpan.FromDays(1) });
        }

        foreach ((string key, int number) in orders)
        {
            db.Add(new Order(Guid.NewGuid(), topic, key, number));
            db.AddOutboxMessage(topic, number, new() { Key = key });
        }

        await db.SaveChangesAsync();
        await reached(Step.BeforeCommit);
        await transaction.CommitAsync();
        await reached(Step.AfterCommit);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }

    private sealed class Commands(Func<Step, Task> reached) : DbCommandInterceptor
    {
        public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        )
        {
            await ReportAsync(command, "SET \"SentAt\"", Step.BeforeMark);
            await ReportAsync(command, "DELETE", Step.BeforeDelete);
            return result;
        }

        public override async ValueTask<int> NonQueryExecutedAsync(
            DbCommand command,
            CommandExecutedEventData eventData,
            int result,
            CancellationToken cancellationToken = default
        )
        {
            await ReportAsync(command, "DELETE", Step.AfterDelete);
            return result;
        }

        private Task ReportAsync(DbCommand command, string sql, Step step) =>
            command.CommandText.Contains(sql) ? reached(step) : Task.CompletedTask;
    }

    /// <summary>Publishes one message at a time, so that a step is an exact point in the batch.</summary>
    private sealed class Publisher(IMessagePublisher inner, Func<Step, Task> reached) : IMessagePublisher
    {
        private readonly SemaphoreSlim turn = new(1);
        private int count;

        public async Task<PublishResult> PublishAsync(
            string topic,
            object message,
            PublishOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            await turn.WaitAsync(cancellationToken);
            try
            {
                await reached(++count == 10 ? Step.MidPublish : Step.BeforePublish);
                return await inner.PublishAsync(topic, message, options, cancellationToken);
            }
            finally
            {
                turn.Release();
            }
        }
    }
}
