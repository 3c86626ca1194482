using System.Data.Common;
using System.Diagnostics.Metrics;
using GoQueue.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace GoQueue.Hosting.Tests;

/// <summary>Tenants, conventions, health and the inbox on SQLite. The outbox acceptance test adds PostgreSQL and crashes.</summary>
public sealed class DatabaseTests : HostTest
{
    [Fact]
    public async Task Every_listed_tenant_is_relayed_and_another_database_is_rejected()
    {
        string[] tenants = ["main"];
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
                .AddOutbox<Db>(outbox => outbox.UseTenants(_ => tenants, (scope, name) => scope.GetRequiredService<Tenant>().Name = name))
        );
        Db acme = await OpenAsync(host, "acme");

        Assert.Contains("UseTenants", Assert.Throws<InvalidOperationException>(() => acme.AddOutboxMessage("orders", 0)).Message);
        Assert.Throws<ArgumentException>(() => acme.AddOutboxMessage("bad name!", 0));
        tenants = ["main", "acme"];
        await SaveAsync(acme, new OrderPlaced(1));
        await SaveAsync(await OpenAsync(host), new OrderPlaced(2));

        await HandledAsync(2);
        Assert.Equal([1, 2], Handled.Cast<OrderPlaced>().Select(order => order.Id).Order());
        await host.StopAsync();
    }

    [Theory]
    [InlineData(7, 10)]
    [InlineData(255, 10)]
    [InlineData(7, 0)] // Only the consumer's inbox compares the ids.
    [Trait("Speed", "Slow")]
    public async Task Tenants_can_use_the_same_message_id(int idLength, int windowMinutes)
    {
        string[] tenants = ["main"];
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue
                .AddTopic("shared", 1, new() { DeduplicationWindow = TimeSpan.FromMinutes(windowMinutes) })
                .AddHandler<OrderPlaced>("shared", "billing", RecordAsync, group => group.KeepKeyOrder = true)
                .AddInbox<Db>()
                .AddOutbox<Db>(outbox => outbox.UseTenants(_ => tenants, (scope, name) => scope.GetRequiredService<Tenant>().Name = name))
        );
        (Db main, Db acme) = (await OpenAsync(host), await OpenAsync(host, "acme"));
        tenants = ["main", "acme"];
        PublishOptions options = new() { Key = "k", MessageId = new string('x', idLength) };

        main.AddOutboxMessage("shared", new OrderPlaced(1), options);
        await main.SaveChangesAsync();
        await HandledAsync(1);
        acme.AddOutboxMessage("shared", new OrderPlaced(2), options);
        acme.AddOutboxMessage("shared", new OrderPlaced(2), options);
        acme.AddOutboxMessage("shared", new OrderPlaced(3), new() { Key = "k" });
        await acme.SaveChangesAsync();

        await Eventually.TrueAsync(() => Handled.Contains(new OrderPlaced(3)), "the last message is handled");
        Assert.Equal([1, 2, 3], Handled.Cast<OrderPlaced>().Select(order => order.Id));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false, "new")]
    [InlineData(true, "a%2Fb/new")]
    [Trait("Speed", "Slow")]
    public async Task Only_new_rows_of_a_tenant_get_a_prefixed_id(bool hasTenants, string expected)
    {
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue
                .AddHandler<byte[]>("orders", "billing", (_, context, cancel) => RecordAsync(context.MessageId!, context, cancel))
                .AddOutbox<Db>(hasTenants ? outbox => outbox.UseTenants(_ => ["a/b"], (_, _) => { }) : null)
        );
        Db db = await OpenAsync(host);

        db.Add(
            new OutboxMessage
            {
                MessageId = "old",
                Topic = "orders",
                Payload = [],
                Headers = "{}",
            }
        );
        Assert.Equal(expected, db.AddOutboxMessage("orders", new OrderPlaced(1), new() { MessageId = "new" }));
        await db.SaveChangesAsync();

        await HandledAsync(2);
        Assert.Equal([expected, "old"], Handled.Cast<string>().Order(StringComparer.Ordinal));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("Username=a", "Username=b", true, false)]
    [InlineData("Username=a", "Username=b", false, true)]
    [InlineData("Options=-c search_path=a", "Options=-c search_path=b", false, false)]
    [InlineData("Options=-c statement_timeout=1;Password=a", "Password=b", true, true)]
    [Trait("Speed", "Slow")]
    public void Settings_that_select_a_schema_distinguish_outboxes(string one, string other, bool hasTenants, bool isSame) =>
        Assert.Equal(
            isSame,
            DatabaseIdentity.Of($"Host=db;{one}", null, hasTenants) == DatabaseIdentity.Of($"Host=db;{other}", null, hasTenants)
        );

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Model_wide_conventions_do_not_apply_to_the_outbox()
    {
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync).AddOutbox<Db>()
        );
        Db db = await OpenAsync(host);

        await SaveAsync(db, new OrderPlaced(1));

        await HandledAsync(1);
        IEntityType outbox = db.GetService<IDesignTimeModel>().Model.FindEntityType(typeof(OutboxMessage))!;
        Assert.All(outbox.GetProperties(), property => Assert.Equal((null, null), (property.GetMaxLength(), property.IsUnicode())));
        Assert.All([typeof(OutboxMessage), typeof(OutboxLease), typeof(InboxMessage)], entity =>
            Assert.True(entity is { IsPublic: true, IsSealed: false } && entity.GetProperties().All(one => one.SetMethod!.IsVirtual))
        );
        await host.StopAsync();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_failing_relay_is_unhealthy_and_reports_its_backlog()
    {
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue.AddOutbox<Db>(outbox => outbox.RetryBackoff = TimeSpan.FromMilliseconds(20))
        );
        IMeterFactory meters = host.Services.GetRequiredService<IMeterFactory>();
        long backlog = 0;
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == meters && instrument.Name == "goqueue.outbox.backlog")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => backlog = value);
        listener.Start();
        Db db = await OpenAsync(host);
        await db.Database.ExecuteSqlRawAsync(
            "CREATE TRIGGER denied BEFORE UPDATE ON goqueue_outbox BEGIN SELECT RAISE(ABORT, 'denied'); END"
        );

        await SaveAsync(db, new OrderPlaced(1));

        await HealthIsAsync(host, HealthStatus.Unhealthy);
        HealthReportEntry entry = (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[
            "goqueue-outbox-Db"
        ];
        Assert.Contains("denied", entry.Description);
        Assert.Equal(1L, entry.Data["backlog"]);
        await Eventually.TrueAsync(
            () =>
            {
                listener.RecordObservableInstruments();
                return backlog == 1;
            },
            "the gauge shows the backlog"
        );
        await db.Database.ExecuteSqlRawAsync("DROP TRIGGER denied");
        await HealthIsAsync(host, HealthStatus.Healthy);
        await host.StopAsync();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_message_without_any_relay_degrades_the_health()
    {
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue.AddOutbox<Db>(outbox => (outbox.RunRelay, outbox.LeaseDuration) = (false, TimeSpan.FromSeconds(1)))
        );

        await SaveAsync(await OpenAsync(host), new OrderPlaced(1));

        await HealthIsAsync(host, HealthStatus.Degraded);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_topic_that_never_acknowledges_delays_only_its_own_keys()
    {
        TaskCompletionSource recovered = new();
        IHost host = await StartWithDatabaseAsync(goqueue =>
        {
            Type real = goqueue.Services.Single(service => service.ServiceType == typeof(IMessagePublisher)).ImplementationType!;
            goqueue
                .AddTopic("stalled", 1)
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
                .AddHandler<OrderPlaced>("stalled", "billing", RecordAsync)
                .AddOutbox<Db>(outbox => (outbox.BatchSize, outbox.RetryBackoff) = (5, TimeSpan.FromMilliseconds(500)))
                .Services.AddSingleton<IMessagePublisher>(services => new StallingPublisher(
                    (IMessagePublisher)ActivatorUtilities.CreateInstance(services, real),
                    recovered.Task
                ));
        });
        Db db = await OpenAsync(host);
        for (int id = 1; id <= 30; id++)
        {
            db.AddOutboxMessage("stalled", new OrderPlaced(id), new() { Key = $"{id % 10}" });
        }

        await SaveAsync(db, new OrderPlaced(0));

        await HandledAsync(1);
        await HealthIsAsync(host, HealthStatus.Degraded);
        recovered.SetResult();
        await HandledAsync(31);
        Assert.Equal(
            Enumerable.Range(0, 31).OrderBy(id => id % 10),
            Handled.Cast<OrderPlaced>().Select(order => order.Id).OrderBy(id => id % 10)
        );
        await host.StopAsync();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_inbox_processes_each_run_of_a_unique_id_from_the_publisher_and_the_outbox()
    {
        await Broker.Client.Jobs.CreateQueueAsync("syncs", new() { Partitions = 1 });
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue.AddHandler<OrderPlaced>("syncs", "syncs", RecordAsync).AddOutbox<Db>().AddInbox<Db>()
        );
        PublishOptions unique = new() { MessageId = "sync", IsUnique = true };

        foreach (PublishOptions options in (PublishOptions[])[unique, unique with { Delay = TimeSpan.FromMilliseconds(1) }, unique])
        {
            PublishResult published = await host
                .Services.GetRequiredService<IMessagePublisher>()
                .PublishAsync("syncs", new OrderPlaced(1), options);
            Assert.Null(
                await new JobHandle(Broker.Client.Jobs, "syncs", "syncs", published.MessageId!).ResultAsync(TimeSpan.FromMinutes(1))
            );
        }

        Assert.Equal(3, Handled.Count);
        Db db = await OpenAsync(host);
        Assert.Throws<ArgumentException>(() => db.AddOutboxMessage("syncs", new OrderPlaced(1), unique with { MessageId = null }));
        foreach (PublishOptions options in (PublishOptions[])[unique, unique with { Delay = TimeSpan.FromMilliseconds(1) }])
        {
            OutboxJobHandle job = db.AddOutboxJob("syncs", new OrderPlaced(1), options);
            await db.SaveChangesAsync();
            Assert.Null(await job.ResultAsync(TimeSpan.FromMinutes(1)));
        }

        Assert.Equal(5, Handled.Count);
        await host.StopAsync();
    }

    [Fact]
    public async Task The_inbox_commits_one_attempt_of_a_message_and_skips_its_duplicates()
    {
        int calls = 0;
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue
                .AddTopic("invoices", 1)
                .AddHandler<OrderPlaced>("orders", "billing", BillAsync, group => group.RetrySchedule = [TimeSpan.Zero, TimeSpan.Zero])
                .AddHandler<OrderPlaced>("invoices", "mail", RecordAsync)
                .AddOutbox<Db>()
                .AddInbox<Db>("billing")
        );

        await PublishAsync(host, new OrderPlaced(1), new() { MessageId = "1" });
        await HandledAsync(1);
        await PublishAsync(host, new OrderPlaced(1), new() { MessageId = "1" });

        await Log.ContainsAsync("has already processed");
        Assert.Equal(3, (await (await OpenAsync(host)).Set<Payment>().SingleAsync()).Attempt);
        Assert.Single(Handled);
        await host.StopAsync();

        async Task BillAsync(OrderPlaced order, MessageContext context, CancellationToken cancellationToken)
        {
            Db db = context.Services.GetRequiredService<Db>();
            int call = ++calls;
            db.Add(new Payment { Attempt = call });
            await db.SaveChangesAsync(cancellationToken);
            db.AddOutboxMessage("invoices", order);
            ArgumentOutOfRangeException.ThrowIfEqual(call, 1);
            if (call == 2)
            {
                context.RetryAfter(TimeSpan.Zero);
            }
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_hung_handler_neither_blocks_the_redelivery_nor_writes_afterwards()
    {
        IHost host = await StartWithDatabaseAsync(goqueue => goqueue.AddInbox<Db>());
        using CancellationTokenSource lease = new();
        TaskCompletionSource resume = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task hung = DeliverAsync(HangAsync, lease.Token);
        await Eventually.TrueAsync(() => lease.IsCancellationRequested, "the handler hangs");

        await Log.ContainsAsync("rolled back");
        await DeliverAsync(db => PayAsync(db, 2), CancellationToken.None);
        resume.SetResult();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => hung);
        Assert.Equal(2, (await (await OpenAsync(host)).Set<Payment>().SingleAsync()).Attempt);

        async Task HangAsync(Db db)
        {
            await PayAsync(db, 1);
            await lease.CancelAsync();
            await resume.Task;
            await Assert.ThrowsAsync<InvalidOperationException>(() => PayAsync(db, 3));
            await using DbCommand direct = db.Database.GetDbConnection().CreateCommand();
            direct.CommandText = "DELETE FROM Payment";
            await direct.Connection!.OpenAsync();
            await Assert.ThrowsAsync<InvalidOperationException>(direct.ExecuteNonQueryAsync);
        }

        static Task<int> PayAsync(Db db, int attempt)
        {
            db.Add(new Payment { Attempt = attempt });
            return db.SaveChangesAsync();
        }

        async Task DeliverAsync(Func<Db, Task> handler, CancellationToken cancel)
        {
            await using AsyncServiceScope scope = host.Services.CreateAsyncScope();
            MessageContext context = new(
                GoQueueModelFactory.GroupMessage("orders", ProducerMessage.OfText(null, "1")),
                scope.ServiceProvider
            );
            Db db = context.Services.GetRequiredService<Db>();
            await host.Services.GetRequiredService<Inbox<Db>>().InvokeAsync(1, context, () => handler(db), cancel);
        }
    }

    /// <summary>SQLite has no aborted state. The handler's SQL has the same effect: the commit succeeds and stores nothing.</summary>
    [Fact]
    public async Task The_inbox_fails_an_attempt_whose_transaction_was_aborted()
    {
        IHost host = await StartWithDatabaseAsync(goqueue => goqueue.AddInbox<Db>());
        await using AsyncServiceScope scope = host.Services.CreateAsyncScope();
        MessageContext context = new(GoQueueModelFactory.GroupMessage("orders", ProducerMessage.OfText(null, "1")), scope.ServiceProvider);
        Db db = context.Services.GetRequiredService<Db>();
        Inbox<Db> inbox = host.Services.GetRequiredService<Inbox<Db>>();

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            inbox.InvokeAsync(1, context, () => db.Database.ExecuteSqlRawAsync("DELETE FROM goqueue_inbox"), CancellationToken.None)
        );

        Assert.Contains("rolled back", error.Message);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_inbox_deletes_expired_rows()
    {
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
                .AddInbox<Db>(configure: inbox => inbox.Retention = TimeSpan.FromSeconds(1))
        );
        Db db = await OpenAsync(host);
        db.AddRange(Enumerable.Range(0, 1100).Select(_ => new InboxMessage { Id = Guid.NewGuid() }));
        db.Add(new InboxMessage { Id = Guid.NewGuid(), ProcessedAt = long.MaxValue });
        await db.SaveChangesAsync();

        await Eventually.TrueAsync(async () => await db.Set<InboxMessage>().CountAsync() == 1, "only the recent row remains");
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task Outer_middleware_does_not_save_the_changes_of_a_handler_that_threw(bool retries)
    {
        int calls = 0;
        IHost host = await StartWithDatabaseAsync(goqueue =>
            goqueue
                .UseMiddleware((_, context, next, cancel) => RecoverAsync(context, next, cancel))
                .AddInbox<Db>()
                .AddHandler<OrderPlaced>("orders", "billing", PayAsync)
        );
        Db db = await OpenAsync(host);

        await PublishAsync(host, new OrderPlaced(1));

        await HandledAsync(1);
        Assert.Equal(retries ? [2] : [], await db.Set<Payment>().Select(payment => payment.Attempt).ToListAsync());
        await host.StopAsync();

        async Task RecoverAsync(MessageContext context, Func<Task> next, CancellationToken cancellationToken)
        {
            await Assert.ThrowsAsync<IOException>(next);
            await (retries ? next() : context.Services.GetRequiredService<Db>().SaveChangesAsync(cancellationToken));
            Handled.Enqueue("recovered");
        }

        Task PayAsync(OrderPlaced order, MessageContext context, CancellationToken cancellationToken)
        {
            context.Services.GetRequiredService<Db>().Add(new Payment { Attempt = ++calls });
            return calls == 1 ? throw new IOException("The bank is unreachable") : Task.CompletedTask;
        }
    }

    [Fact]
    public Task An_inbox_for_a_misspelled_group_fails_at_startup() =>
        Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartWithDatabaseAsync(goqueue => goqueue.AddHandler<OrderPlaced>("orders", "billing", RecordAsync).AddInbox<Db>("biling"))
        );

    [Theory]
    [InlineData(ServiceLifetime.Transient)]
    [InlineData(ServiceLifetime.Singleton)]
    [Trait("Speed", "Slow")]
    public async Task An_inbox_whose_context_is_not_scoped_fails_at_startup(ServiceLifetime lifetime)
    {
        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync(goqueue =>
                goqueue.AddInbox<Db>().Services.AddDbContext<Db>(options => options.UseSqlite(ConnectionStringOf("main")), lifetime)
            )
        );

        Assert.Contains("scoped", error.Message);
    }

    private static Task<int> SaveAsync(Db db, OrderPlaced order)
    {
        db.AddOutboxMessage("orders", order);
        return db.SaveChangesAsync();
    }

    private static async Task<Db> OpenAsync(IHost host, string tenant = "main")
    {
        IServiceProvider scope = host.Services.CreateScope().ServiceProvider;
        scope.GetRequiredService<Tenant>().Name = tenant;
        Db db = scope.GetRequiredService<Db>();
        await db.Database.EnsureCreatedAsync();
        return db;
    }

    private string ConnectionStringOf(string tenant) => $"Data Source={Folder.Path}/{tenant}.db;Pooling=false";

    private async Task<IHost> StartWithDatabaseAsync(Action<GoQueueBuilder> configure)
    {
        await using Db db = new(new DbContextOptionsBuilder<Db>().UseSqlite(ConnectionStringOf("main")).Options);
        await db.Database.EnsureCreatedAsync();
        return await StartAsync(goqueue =>
        {
            goqueue
                .AddTopic("orders", 1, new() { DeduplicationWindow = TimeSpan.Zero })
                .Services.AddScoped<Tenant>()
                .AddDbContext<Db>((scope, options) => options.UseSqlite(ConnectionStringOf(scope.GetRequiredService<Tenant>().Name)));
            configure(goqueue);
        });
    }

    private sealed class Tenant
    {
        public string Name { get; set; } = "main";
    }

    private sealed class Payment
    {
        public int Id { get; set; }

        public int Attempt { get; set; }
    }

    private sealed class Db(DbContextOptions<Db> options) : DbContext(options)
    {
        protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
        {
            configurationBuilder.Properties<string>().HaveMaxLength(10).AreUnicode(false);
            configurationBuilder.Properties<byte[]>().HaveMaxLength(1);
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.HasChangeTrackingStrategy(ChangeTrackingStrategy.ChangedNotifications).AddGoQueueOutbox().AddGoQueueInbox();
            modelBuilder.Entity<Payment>().HasChangeTrackingStrategy(ChangeTrackingStrategy.Snapshot);
            modelBuilder.Entity<OutboxMessage>().HasQueryFilter(message => message.Id < 0);
        }
    }

    private sealed class StallingPublisher(IMessagePublisher inner, Task recovered) : IMessagePublisher
    {
        public async Task<PublishResult> PublishAsync(
            string topic,
            object message,
            PublishOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            await (topic == "stalled" ? recovered : Task.CompletedTask).WaitAsync(cancellationToken);
            return await inner.PublishAsync(topic, message, options, cancellationToken);
        }
    }
}
