using GoQueue.Client;
using GoQueue.Hosting;
using Microsoft.EntityFrameworkCore;
using Xunit;

namespace GoQueue.OutboxCrashTest;

/// <summary>
/// A cancelled handler hangs with its PostgreSQL connection in each possible state. The redelivery must commit, and the first handler must
/// not write afterwards. The scenario calls the inbox directly, so that the cancellation does not depend on a timeout.
/// </summary>
internal static class HungHandlerScenario
{
    private static readonly Dictionary<string, Func<OrderDb, Func<Task>, Task>> Hangs = new()
    {
        ["idle"] = (_, hang) => hang(),
        ["in-commands"] = async (db, hang) =>
        {
            Task resumed = hang();
            await Assert.ThrowsAnyAsync<Exception>(() => db.Database.ExecuteSqlRawAsync("SELECT pg_sleep(600)"));
            await Assert.ThrowsAnyAsync<Exception>(() => db.Database.ExecuteSqlRawAsync("SELECT 1"));
            await resumed;
        },
        ["in-results"] = async (db, hang) =>
        {
            await using IAsyncEnumerator<Order> orders = db.Set<Order>().AsAsyncEnumerable().GetAsyncEnumerator();
            await orders.MoveNextAsync();
            await hang();
        },
    };

    public static async Task RunAsync(string broker, string database)
    {
        ServiceCollection services = new();
        services.AddLogging().AddGoQueue(broker).AddInbox<OrderDb>();
        services.AddDbContextPool<OrderDb>(options => options.UseNpgsql(database, npgsql => npgsql.CommandTimeout(600)));
        await using ServiceProvider provider = services.BuildServiceProvider();
        Type inbox = services.Single(service => service.ServiceType.IsAssignableTo(typeof(IMessageMiddleware))).ServiceType;
        foreach ((string state, Func<OrderDb, Func<Task>, Task> hang) in Hangs)
        {
            await RunAsync(provider, inbox, $"hung-{state}-{Environment.ProcessId}", hang).WaitAsync(TimeSpan.FromMinutes(2));
        }
    }

    private static async Task RunAsync(ServiceProvider provider, Type inbox, string topic, Func<OrderDb, Func<Task>, Task> hang)
    {
        using CancellationTokenSource lease = new();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => DeliverAsync(HangAsync, lease.Token));

        await using AsyncServiceScope reading = provider.CreateAsyncScope();
        DbSet<Order> orders = reading.ServiceProvider.GetRequiredService<OrderDb>().Set<Order>();
        Assert.Equal(2, (await orders.SingleAsync(order => order.Topic == topic)).Number);
        Console.WriteLine($"{topic}: only the redelivery has committed");

        async Task HangAsync(OrderDb db)
        {
            await SaveAsync(db, 1);
            await hang(db, RedeliverAsync);
            await Assert.ThrowsAnyAsync<Exception>(() => SaveAsync(db, 3));
        }

        async Task RedeliverAsync()
        {
            await lease.CancelAsync();
            await DeliverAsync(db => SaveAsync(db, 2), CancellationToken.None);
        }

        Task<int> SaveAsync(OrderDb db, int number)
        {
            db.Add(new Order(Guid.NewGuid(), topic, "", number));
            return db.SaveChangesAsync();
        }

        async Task DeliverAsync(Func<OrderDb, Task> handler, CancellationToken cancel)
        {
            await using AsyncServiceScope scope = provider.CreateAsyncScope();
            MessageContext context = new(GoQueueModelFactory.GroupMessage(topic, ProducerMessage.OfText(null, "1")), scope.ServiceProvider);
            OrderDb db = context.Services.GetRequiredService<OrderDb>();
            await ((IMessageMiddleware)provider.GetRequiredService(inbox)).InvokeAsync(1, context, () => handler(db), cancel);
        }
    }
}
