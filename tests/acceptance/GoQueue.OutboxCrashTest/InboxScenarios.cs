using System.Data.Common;
using System.Diagnostics;
using GoQueue.Client;
using GoQueue.EntityFrameworkCore;
using GoQueue.Hosting;
using GoQueue.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Xunit;

namespace GoQueue.OutboxCrashTest;

internal enum InboxStep
{
    BeforeHandler,
    AfterHandlerSaves,
    BeforeCommit,
    AfterCommit,
    BeforeAck,
}

/// <summary>A handler saves one order and one outgoing message for each number. Each scenario ends by counting both.</summary>
internal sealed class InboxScenarios(string broker, string database)
{
    private const int KilledExitCode = 137;
    private const int Messages = 10;

    private readonly GoQueueClient client = GoQueueClient.Connect(broker);

    public async Task RunUntilKilledAsync(string topic, InboxStep fatal)
    {
        int count = 0;
        using IHost host = await StartAsync(topic, relays: false, step =>
        {
            if (step == fatal && Interlocked.Increment(ref count) == Messages / 2)
            {
                Process.GetCurrentProcess().Kill();
            }
        });
        await Eventually.TrueAsync(() => false, $"the handler reaches {fatal}");
    }

    public async Task KillAtAsync(InboxStep step)
    {
        string topic = await PrepareAsync($"inbox-{step}", copies: 1);
        using Process child = Process.Start(Environment.ProcessPath!, [broker, database, "inbox", topic, $"{step}"]);
        await child.WaitForExitAsync();
        Assert.Equal(KilledExitCode, child.ExitCode);

        await FinishAndVerifyAsync(topic);
    }

    /// <summary>Each message is stored four times in a row, so its copies run concurrently.</summary>
    public async Task ConcurrentDuplicatesAsync() => await FinishAndVerifyAsync(await PrepareAsync("inbox-duplicates", copies: 4));

    private async Task<string> PrepareAsync(string name, int copies)
    {
        string topic = $"{name}-{Environment.ProcessId}";
        TopicConfiguration settings = new()
        {
            DeduplicationWindow = TimeSpan.Zero,
            Visibility = TimeSpan.FromSeconds(2),
            MaxAttempts = 100,
        };
        await client.Admin.CreateTopicAsync(topic, 1, settings);
        await client.Admin.CreateTopicAsync($"{topic}-out", 1, settings);
        await using GoQueueProducer producer = client.CreateProducer();
        for (int i = 0; i < Messages * copies; i++)
        {
            // Single copies have no id, so the inbox must identify them by their offsets.
            await producer.SendAsync(
                topic,
                ProducerMessage.OfText(null, $"{i / copies}") with
                {
                    MessageId = copies > 1 ? $"{i / copies}" : null,
                }
            );
        }

        return topic;
    }

    private async Task FinishAndVerifyAsync(string topic)
    {
        using IHost host = await StartAsync(topic, relays: true, _ => { });
        await using OrderDb db = await host.Services.GetRequiredService<IDbContextFactory<OrderDb>>().CreateDbContextAsync();
        await Eventually.TrueAsync(
            async () =>
                (await client.Groups.DescribeAsync(topic)).Positions.Sum(one => one.Lag) == 0 && !await db.Set<OutboxMessage>().AnyAsync(),
            $"all messages of {topic} are processed"
        );
        await host.StopAsync();

        await using GoQueueConsumer reader = client.CreateConsumer(new ConsumerOptions { Topic = $"{topic}-out", StopAtEnd = true });
        List<int> saved = await db.Set<Order>().Where(order => order.Topic == topic).Select(order => order.Number).ToListAsync();
        List<int> published = await reader.ReadAsync().Select(message => int.Parse(message.ValueText!)).ToListAsync();
        Assert.Equal(Enumerable.Range(0, Messages), saved.Order());
        Assert.Equal(Enumerable.Range(0, Messages), published.Order());
        Console.WriteLine($"{topic}: {saved.Count} orders and {published.Count} messages");
    }

    private async Task<IHost> StartAsync(string topic, bool relays, Action<InboxStep> reached)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.EntityFrameworkCore", LogLevel.None);
        builder.Services.AddDbContextFactory<OrderDb>(options =>
            (
                database.StartsWith("Host=")
                    ? options.UseNpgsql(database, npgsql => npgsql.EnableRetryOnFailure())
                    : options.UseSqlite(database)
            ).AddInterceptors(new Commits(reached))
        );
        builder
            .Services.AddGoQueue(broker, options => options.StartupTimeout = TimeSpan.FromMinutes(1))
            .AddGroup(topic, topic, group => group.Concurrency = 4)
            .AddHandler<int>(topic, topic, HandleAsync)
            .UseMiddleware(
                async (_, _, next, _) =>
                {
                    await next();
                    reached(InboxStep.BeforeAck);
                }
            )
            .AddInbox<OrderDb>()
            .AddOutbox<OrderDb>(outbox => outbox.RunRelay = relays);
        IHost host = builder.Build();
        await host.StartAsync();
        return host;

        async Task HandleAsync(int number, MessageContext context, CancellationToken cancellationToken)
        {
            reached(InboxStep.BeforeHandler);
            OrderDb db = context.Services.GetRequiredService<OrderDb>();
            db.Add(new Order(Guid.NewGuid(), topic, "", number));
            await db.SaveChangesAsync(cancellationToken);
            reached(InboxStep.AfterHandlerSaves);
            db.AddOutboxMessage($"{topic}-out", number);
        }
    }

    private sealed class Commits(Action<InboxStep> reached) : DbTransactionInterceptor
    {
        public override ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        )
        {
            reached(InboxStep.BeforeCommit);
            return ValueTask.FromResult(result);
        }

        public override Task TransactionCommittedAsync(
            DbTransaction transaction,
            TransactionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            reached(InboxStep.AfterCommit);
            return Task.CompletedTask;
        }
    }
}
