using GoQueue.Contracts.V1;
using GoQueue.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Shop.Api;

namespace GoQueue.Hosting.Tests;

/// <summary>One host only saves rows, so that a test decides when a second host begins to relay them.</summary>
public sealed class OutboxJobTests : HostTest
{
    private static readonly PublishOptions Unique = new() { MessageId = "sync", IsUnique = true };

    private string Database => $"Data Source={Folder.Path}/shop.db;Pooling=false";

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_handle_waits_for_the_relay_and_stays_with_its_run()
    {
        await using ShopDb db = await OpenAsync();
        OutboxJobHandle first = db.AddOutboxJob("orders", new OrderPlaced(1), Unique);
        await Assert.ThrowsAsync<InvalidOperationException>(() => first.GetAsync());
        await db.SaveChangesAsync();

        Assert.Equal(JobState.Waiting, (await db.GetOutboxJob("orders", first.Id).GetAsync()).State);
        Assert.True((await Assert.ThrowsAsync<JobResultException>(() => first.ResultAsync(TimeSpan.Zero))).Job.IsPending);
        Task<JobResult> cancelling = first.CancelAsync();
        IHost relay = await StartOutboxAsync(runsRelay: true);
        Assert.True((await cancelling).Changed);

        // The second handle makes its first call after a third run has started.
        OutboxJobHandle second = await PublishedAsync(db);
        await db.GetOutboxJob("orders", second.Id).CancelAsync();
        OutboxJobHandle third = await PublishedAsync(db);
        OutboxJobHandle duplicate = await PublishedAsync(db);

        Assert.Equal((false, JobState.Cancelled), ((await second.CancelAsync()).Changed, (await second.GetAsync()).State));
        Assert.Equal(await third.GetAsync(), await duplicate.GetAsync());
        await third.CancelAsync();
        OutboxJobHandle fourth = await PublishedAsync(db);
        await Assert.ThrowsAsync<GoQueueException>(() => duplicate.CancelAsync());
        Assert.Equal((JobState.Cancelled, JobState.Waiting), ((await duplicate.GetAsync()).State, (await fourth.GetAsync()).State));
        await relay.StopAsync();
    }

    [Fact]
    public async Task After_a_crash_the_relay_does_not_mistake_an_earlier_run_for_its_row()
    {
        await using ShopDb db = await OpenAsync();
        OutboxJobHandle job = db.AddOutboxJob("orders", new OrderPlaced(1), Unique);
        ProducerMessage earlier = ProducerMessage.OfText(null, "{}") with { MessageId = job.Id, IsUnique = true };
        await (await Broker.Client.Jobs.EnqueueAsync("orders", earlier)).CancelAsync();
        db.Set<OutboxMessage>().Local.Single().SentAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await db.SaveChangesAsync();

        IHost relay = await StartOutboxAsync(runsRelay: true);

        Assert.True((await job.CancelAsync()).Changed);
        await relay.StopAsync();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_last_saved_value_wins_although_an_earlier_row_is_postponed()
    {
        await using ShopDb db = await OpenAsync();
        PublishOptions replace = new() { MessageId = "sync", Replace = true };
        OutboxJobHandle first = db.AddOutboxJob("orders", new OrderPlaced(1), replace);
        db.Set<OutboxMessage>().Local.Single().RetryAt = long.MaxValue;
        await db.SaveChangesAsync();
        db.AddOutboxJob("orders", new OrderPlaced(2), replace);
        OutboxJobHandle last = db.AddOutboxJob("orders", new OrderPlaced(3), replace);
        db.AddOutboxJob("orders", new OrderPlaced(4));
        await db.SaveChangesAsync();
        Assert.Null(await first.GetSuccessorAsync());

        IHost relay = await StartOutboxAsync(runsRelay: true);
        await Eventually.TrueAsync(async () => await db.Set<OutboxMessage>().CountAsync() == 3, "only the other id is published");
        await db.Set<OutboxMessage>()
            .Where(static row => row.RetryAt != null)
            .ExecuteUpdateAsync(static set => set.SetProperty(static row => row.RetryAt, 0L));
        await Eventually.TrueAsync(async () => !await db.Set<OutboxMessage>().AnyAsync(), "the outbox is empty");

        Job waiting = await last.GetAsync();
        Assert.Equal((JobState.Waiting, """{"id":3}"""), (waiting.State, waiting.Message.Value));
        Assert.Equal(waiting.RunId, (await (await first.GetSuccessorAsync())!.GetAsync()).ReplacedBy);
        Assert.Equal(waiting.RunId, (await Assert.ThrowsAsync<JobResultException>(() => first.ResultAsync(TimeSpan.Zero))).Job.RunId);
        await relay.StopAsync();
    }

    private static async Task<OutboxJobHandle> PublishedAsync(ShopDb db)
    {
        OutboxJobHandle job = db.AddOutboxJob("orders", new OrderPlaced(1), Unique);
        await db.SaveChangesAsync();
        await Eventually.TrueAsync(async () => !await db.Set<OutboxMessage>().AnyAsync(), "the outbox is empty");
        return job;
    }

    private async Task<ShopDb> OpenAsync()
    {
        await Broker.Client.Jobs.CreateQueueAsync("orders", new() { Partitions = 2 });
        await using ShopDb db = new(new DbContextOptionsBuilder<ShopDb>().UseSqlite(Database).Options);
        await db.Database.EnsureCreatedAsync();
        IHost host = await StartOutboxAsync(runsRelay: false);
        return await host.Services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
    }

    /// <summary>A tenant's prefix changes the id, which the token's header must contain.</summary>
    private Task<IHost> StartOutboxAsync(bool runsRelay) =>
        StartAsync(goqueue =>
            goqueue
                .AddOutbox<ShopDb>(outbox =>
                {
                    (outbox.RunRelay, outbox.PollInterval) = (runsRelay, TimeSpan.FromMilliseconds(20));
                    outbox.UseTenants(static _ => ["acme"], static (_, _) => { });
                })
                .Services.AddPooledDbContextFactory<ShopDb>(options => options.UseSqlite(Database))
        );
}
