using System.CommandLine;
using System.Diagnostics;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary><c>goqueue bench transactions</c>: measures transaction throughput and commit latency.</summary>
internal sealed class BenchTransactionsCommand
{
    private static readonly double NanosPerTick = 1e9 / Stopwatch.Frequency;

    private readonly BenchOptions options = new();
    private readonly Option<long?> batch = OptionOf.Whole(
        "--messages-per-transaction",
        [],
        "Number of messages per transaction, spread over the partitions. Default: 10.",
        "COUNT",
        1,
        10_000
    );
    private readonly Option<long?> clients = OptionOf.Whole(
        "--producers",
        [],
        "Number of producers, each with its own connection and transactional ID. Default: 32.",
        "COUNT",
        1,
        1024
    );

    private readonly Option<bool> compare = OptionOf.Flag(
        "--compare",
        "Also publish without transactions for half the duration before and after the run, and compare committed with uncommitted reads."
    );

    private long committed;
    private long published;
    private long measureFrom = long.MaxValue;

    public static void AddTo(CommandTree tree, Command group)
    {
        BenchTransactionsCommand transactions = new();
        Command command = new("transactions", "Measure transaction throughput and commit latency.")
        {
            transactions.batch,
            transactions.clients,
            transactions.compare,
        };
        foreach (
            Option option in transactions
                .options.OfTopic.Concat([transactions.options.Duration, transactions.options.WarmUp, transactions.options.Size])
                .Concat(transactions.options.OfMachine)
        )
        {
            command.Options.Add(option);
        }

        tree.Add(
            group,
            command,
            new CommandText(
                "Each producer repeatedly begins a transaction, publishes its messages in one request and commits. Finally, the benchmark "
                    + "reads the topic and verifies the number of committed messages.",
                ("goqueue bench transactions --duration 30s", "run 32 producers with 10 messages per transaction over 3 partitions"),
                (
                    "goqueue bench transactions --producers 4 --messages-per-transaction 1000 --compare",
                    "compare large transactions with non-transactional publishing and reading"
                )
            ),
            session => session.WithClientAsync(client => transactions.RunAsync(session, client))
        );
    }

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        await using BenchTopic topic = await options.OpenTopicAsync(session, client);
        int perTransaction = (int)(session.Get(batch) ?? 10);
        TimeSpan duration = session.Get(options.Duration) ?? TimeSpan.FromSeconds(10);
        TimeSpan warmUp = session.Get(options.WarmUp) ?? TimeSpan.FromSeconds(2);
        LatencyHistogram[] commits = [.. Enumerable.Range(0, (int)(session.Get(clients) ?? 32)).Select(static _ => new LatencyHistogram())];
        ResourceMeter meter = new((int?)session.Get(options.ServerProcess));
        string run = Guid.NewGuid().ToString("N")[..12];
        using CancellationTokenSource enough = CancellationTokenSource.CreateLinkedTokenSource(session.Cancel);
        double before = session.Get(compare) ? await PublishAsync(session, topic, perTransaction, commits.Length, duration / 2) : 0;
        Task[] working =
        [
            .. commits.Select(
                (histogram, i) =>
                    Task.Run(
                        () => WorkAsync(session, topic, $"bench-{run}-{i}", perTransaction, histogram, enough.Token),
                        CancellationToken.None
                    )
            ),
        ];
        await Task.Delay(warmUp, session.Cancel);
        long first = Interlocked.Read(ref committed);
        long began = Stopwatch.GetTimestamp();
        Interlocked.Exchange(ref measureFrom, began);
        meter.Start();
        await Task.WhenAny(Task.Delay(duration, session.Cancel), Task.WhenAll(working));
        long measured = Interlocked.Read(ref committed) - first;
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        meter.Stop();
        await enough.CancelAsync();
        await Task.WhenAll(working);

        double? plain = session.Get(compare)
            ? (before + await PublishAsync(session, topic, perTransaction, commits.Length, duration / 2)) / 2
            : null;
        long expected = Interlocked.Read(ref committed) * perTransaction + published;
        long stored = await CountAsync(client, topic, session.Cancel);
        LatencyHistogram all = new();
        Array.ForEach(commits, all.Add);
        FlushProbe? probe = await options.ProbeAsync(session);
        BenchReport report = new();
        report
            .Add("result")
            .Number("transactions", measured, 0)
            .Number("seconds", seconds, 3)
            .Number("transactionsPerSecond", measured / seconds, 0)
            .Number("messagesPerSecond", measured * perTransaction / seconds, 0);
        report.Latency("commitMs", all);
        if (plain is { } perSecond)
        {
            double uncommitted = await ReadAsync(client, topic, Isolation.Uncommitted, session.Cancel);
            report
                .Add("withoutTransactions")
                .Number("messagesPerSecond", perSecond, 0)
                .Number("transactionalPercent", 100 * measured * perTransaction / seconds / perSecond, 1);
            double read = await ReadAsync(client, topic, Isolation.Committed, session.Cancel);
            uncommitted = (uncommitted + await ReadAsync(client, topic, Isolation.Uncommitted, session.Cancel)) / 2;
            report
                .Add("reading")
                .Number("committedPerSecond", read, 0)
                .Number("uncommittedPerSecond", uncommitted, 0)
                .Number("committedPercent", 100 * read / uncommitted, 1);
        }

        report.Add("verification").Flag("complete", stored == expected).Number("expected", expected, 0).Number("read", stored, 0);
        meter.AddTo(report, measured * perTransaction);
        report
            .Add("conditions")
            .Text("server", session.Server.ToString())
            .Number("producers", commits.Length, 0)
            .Number("messagesPerTransaction", perTransaction, 0)
            .Number("partitions", topic.Partitions, 0)
            .Text("flushMode", topic.FlushMode)
            .Number("valueBytes", options.SizeOf(session), 0)
            .Text("warmUp", DurationText.Format(warmUp))
            .Text("client", VersionCommand.Number);
        session.Results.Write(report.Machine(MachineFacts.Read()).Probe(probe).ToResult());
        return session.Interruption.Happened ? ExitCode.Interrupted
            : stored == expected ? ExitCode.Ok
            : ExitCode.PartlyDone;
    }

    /// <summary>Runs transactions until cancelled, and finishes the current one before returning.</summary>
    private async Task WorkAsync(
        Session session,
        BenchTopic topic,
        string id,
        int perTransaction,
        LatencyHistogram commits,
        CancellationToken enough
    )
    {
        await using GoQueueClient client = Connection.Open(session);
        byte[] value = new byte[options.SizeOf(session)];
        ProducerMessage[] messages =
        [
            .. Enumerable.Range(0, perTransaction).Select(i => new ProducerMessage(BitConverter.GetBytes(i * 7919), value)),
        ];
        while (!enough.IsCancellationRequested)
        {
            await using GoQueueTransaction transaction = await client.Transactions.BeginAsync(
                id,
                cancellationToken: CancellationToken.None
            );
            await transaction.PublishAsync(topic.Name, messages, CancellationToken.None);
            long began = Stopwatch.GetTimestamp();
            await transaction.CommitAsync(CancellationToken.None);
            Interlocked.Increment(ref committed);
            if (began >= Interlocked.Read(ref measureFrom))
            {
                commits.Record((long)((Stopwatch.GetTimestamp() - began) * NanosPerTick));
            }
        }
    }

    /// <summary>Publishes the same load with idempotent producers for comparison. Returns messages per second.</summary>
    private async Task<double> PublishAsync(Session session, BenchTopic topic, int together, int producers, TimeSpan duration)
    {
        long began = Stopwatch.GetTimestamp();
        long already = published;
        await Task.WhenAll(
            Enumerable
                .Range(0, producers)
                .Select(_ =>
                    Task.Run(async () =>
                    {
                        await using GoQueueClient client = Connection.Open(session);
                        await using GoQueueProducer producer = client.CreateProducer(new ProducerOptions { Linger = TimeSpan.Zero });
                        byte[] value = new byte[options.SizeOf(session)];
                        while (Stopwatch.GetElapsedTime(began) < duration)
                        {
                            for (int i = 0; i < together; i++)
                            {
                                await producer.EnqueueAsync(
                                    topic.Name,
                                    new ProducerMessage(BitConverter.GetBytes(i * 7919), value),
                                    0,
                                    CancellationToken.None
                                );
                            }

                            await producer.FlushAsync(CancellationToken.None);
                            Interlocked.Add(ref published, together);
                        }
                    })
                )
        );
        return (published - already) / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    /// <summary>Reads the whole topic and returns messages per second.</summary>
    private static async Task<double> ReadAsync(GoQueueClient client, BenchTopic topic, Isolation isolation, CancellationToken cancel)
    {
        await using GoQueueConsumer consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = topic.Name,
                Start = StartPosition.Earliest,
                StopAtEnd = true,
                Isolation = isolation,
            }
        );
        long began = Stopwatch.GetTimestamp();
        long count = 0;
        await foreach (MessageBatch batch in consumer.ReadBatchesAsync(cancel))
        {
            count += Count(batch);
        }

        return count / Stopwatch.GetElapsedTime(began).TotalSeconds;

        static int Count(MessageBatch batch)
        {
            int messages = 0;
            foreach (MessageView _ in batch)
            {
                messages++;
            }

            return messages;
        }
    }

    /// <summary>Counts the messages visible to a read-committed consumer.</summary>
    private static async Task<long> CountAsync(GoQueueClient client, BenchTopic topic, CancellationToken cancel)
    {
        await using GoQueueConsumer consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = topic.Name,
                Start = StartPosition.Earliest,
                StopAtEnd = true,
            }
        );
        long count = 0;
        await foreach (ConsumedMessage _ in consumer.ReadAsync(cancel))
        {
            count++;
        }

        return count;
    }
}
