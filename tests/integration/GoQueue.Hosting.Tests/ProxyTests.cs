using GoQueue.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace GoQueue.Hosting.Tests;

/// <summary>The outbox and the inbox in a context that uses EF Core proxies.</summary>
public sealed class ProxyTests : HostTest
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [Trait("Speed", "Slow")]
    public async Task A_message_passes_the_outbox_and_the_inbox(bool loadsLazily, bool tracksChanges)
    {
        DbContextOptionsBuilder<Db> setupOptions = new();
        Configure(setupOptions);
        await using Db setup = new(setupOptions.Options);
        await setup.Database.EnsureCreatedAsync();
        await setup.Set<OutboxLease>().ExecuteDeleteAsync(); // The relay must insert this row too.
        IHost host = await StartAsync(goqueue =>
            goqueue
                .AddTopic("orders", 1)
                .AddOutbox<Db>()
                .AddInbox<Db>()
                .AddHandler<OrderPlaced>("orders", "billing", RecordAsync)
                .Services.AddDbContext<Db>(Configure)
        );
        using IServiceScope scope = host.Services.CreateScope();
        Db db = scope.ServiceProvider.GetRequiredService<Db>();

        db.AddOutboxMessage("orders", new OrderPlaced(1), new() { Key = "ann" });
        db.AddOutboxMessage("orders", new OrderPlaced(2), new() { Key = "ann" });
        await db.SaveChangesAsync();

        await Eventually.TrueAsync(async () => await db.Set<InboxMessage>().CountAsync() == 2, "the inbox records both messages");
        Assert.Equal([new OrderPlaced(1), new OrderPlaced(2)], Handled.ToArray());
        await host.StopAsync();

        void Configure(DbContextOptionsBuilder options) =>
            options
                .UseSqlite($"Data Source={Folder.Path}/main.db;Pooling=false")
                .UseLazyLoadingProxies(loadsLazily)
                .UseChangeTrackingProxies(tracksChanges);
    }

    private sealed class Db(DbContextOptions<Db> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddGoQueueOutbox().AddGoQueueInbox();
    }
}
