using System.CommandLine;
using System.Diagnostics;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary><c>goqueue bench delayed</c>: measures the publish rate and delivery lateness of delayed messages.</summary>
internal sealed class BenchDelayedCommand
{
    private const int MessagesPerCall = 1000;

    private static readonly double NanosPerTick = 1e9 / Stopwatch.Frequency;

    private readonly BenchOptions options = new();
    private readonly Option<long?> callers = OptionOf.Whole(
        "--producers",
        [],
        "Number of concurrent producers, each with its own connection. Default: 4.",
        "COUNT",
        1,
        1024
    );
    private readonly Option<TimeSpan?> dueIn = OptionOf.Duration(
        "--due-in",
        "Time from the start of publishing until the first message is due. Default: 1m."
    );
    private readonly Option<double?> dueRate = OptionOf.Rate(
        "--due-rate",
        "Number of messages that become due per second. Default: 10000."
    );
    private readonly Option<bool> publishOnly = OptionOf.Flag("--publish-only", "Do not wait for the messages to be delivered.");

    private long next;
    private long published;

    public static void AddTo(CommandTree tree, Command group)
    {
        BenchDelayedCommand delayed = new();
        Command command = new("delayed", "Measure the publish rate and delivery lateness of delayed messages.")
        {
            delayed.callers,
            delayed.dueIn,
            delayed.dueRate,
            delayed.publishOnly,
        };
        foreach (
            Option option in delayed
                .options.OfTopic.Concat([delayed.options.Messages, delayed.options.Size])
                .Concat(delayed.options.OfMachine)
        )
        {
            command.Options.Add(option);
        }

        tree.Add(
            group,
            command,
            new CommandText(
                "Each request publishes 1,000 messages whose delivery times are spread over the whole period, so delivery order differs "
                    + "from publish order. The benchmark then verifies that every message is delivered once and never early. Lateness is the "
                    + "time from when a message is due until it is read. Publishing and delivery compete for resources, so choose a --due-in "
                    + "that is longer than the publishing phase.",
                (
                    "goqueue bench delayed --messages 1000000 --due-in 30s",
                    "publish one million delayed messages, then deliver 10,000 per second"
                ),
                (
                    "goqueue bench delayed --messages 20000000 --due-in 30d --publish-only --topic later",
                    "build a large backlog of messages that are due in 30 days"
                )
            ),
            session => session.WithClientAsync(client => delayed.RunAsync(session, client))
        );
    }

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        await using BenchTopic topic = await options.OpenTopicAsync(session, client);
        long messages = session.Get(options.Messages) ?? 1_000_000;
        DateTimeOffset begins = session.Environment.Time.GetUtcNow();
        DelayedLoad load = new(
            messages,
            MessagesPerCall,
            begins + (session.Get(dueIn) ?? TimeSpan.FromMinutes(1)),
            session.Get(dueRate) ?? 10_000,
            options.SizeOf(session)
        );
        ResourceMeter meter = new((int?)session.Get(options.ServerProcess));
        LatencyHistogram[] calls = [.. Enumerable.Range(0, (int)(session.Get(callers) ?? 4)).Select(static _ => new LatencyHistogram())];
        using CancellationTokenSource enough = CancellationTokenSource.CreateLinkedTokenSource(session.Cancel);
        await using DelayedReader reader = new(session, topic, await topic.ReadEndsAsync());
        Task reading = session.Get(publishOnly)
            ? Task.CompletedTask
            : Task.Run(() => reader.RunAsync(enough.Token), CancellationToken.None);

        meter.Start();
        long began = Stopwatch.GetTimestamp();
        await ProgressDisplay.RunAsync(
            session,
            "published",
            messages,
            quiet: false,
            () => Interlocked.Read(ref published),
            () => Task.WhenAll(calls.Select(times => Task.Run(() => PublishAsync(session, topic, load, times), CancellationToken.None)))
        );
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        meter.Stop();
        if (!session.Get(publishOnly))
        {
            await ProgressDisplay.RunAsync(
                session,
                "delivered",
                messages,
                quiet: false,
                () => reader.Distinct,
                () => reader.ReachAsync(published, load.First, session.Cancel)
            );
            await enough.CancelAsync();
            await reading;
        }

        FlushProbe? probe = await options.ProbeAsync(session);
        LatencyHistogram all = new();
        Array.ForEach(calls, all.Add);
        BenchReport report = new();
        report
            .Add("result")
            .Number("messages", published, 0)
            .Number("seconds", seconds, 3)
            .Number("messagesPerSecond", published / seconds, 0);
        report.Latency("callMs", all);
        bool isComplete = session.Get(publishOnly) || reader.AddTo(report, published);
        meter.AddTo(report, published);
        report
            .Add("conditions")
            .Text("server", session.Server.ToString())
            .Text("topic", topic.Name)
            .Number("producers", calls.Length, 0)
            .Number("messagesPerCall", MessagesPerCall, 0)
            .Number("partitions", topic.Partitions, 0)
            .Text("flushMode", topic.FlushMode)
            .Number("valueBytes", options.SizeOf(session), 0)
            .Text("firstDue", InstantText.Format(load.First.ToUnixTimeMilliseconds()))
            .Number("duePerSecond", load.DuePerSecond, 0)
            .Text("client", VersionCommand.Number);
        session.Results.Write(report.Machine(MachineFacts.Read()).Probe(probe).ToResult());
        return session.Interruption.Happened ? ExitCode.Interrupted
            : isComplete ? ExitCode.Ok
            : ExitCode.PartlyDone;
    }

    private async Task PublishAsync(Session session, BenchTopic topic, DelayedLoad load, LatencyHistogram times)
    {
        await using GoQueueClient client = Connection.Open(session);
        (ProducerMessage, DateTimeOffset)[] call = load.NewCall();
        while (!session.Cancel.IsCancellationRequested && Interlocked.Increment(ref next) - 1 is var number && number < load.Calls)
        {
            ArraySegment<(ProducerMessage, DateTimeOffset)> filled = load.Fill(call, number);
            long began = Stopwatch.GetTimestamp();
            await client.Delayed.PublishAsync(topic.Name, filled, session.Cancel);
            times.Record((long)((Stopwatch.GetTimestamp() - began) * NanosPerTick));
            Interlocked.Add(ref published, filled.Count);
        }
    }
}
