using System.CommandLine;
using System.Diagnostics;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary><c>goqueue bench queue</c>: measures how fast a group's workers receive and acknowledge messages.</summary>
internal sealed class BenchQueueCommand
{
    private const long DefaultMessages = 500_000;

    /// <summary>Missing messages count as lost once the workers have received nothing for this long.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private readonly BenchOptions options = new();
    private readonly Option<long?> workers = OptionOf.Whole(
        "--workers",
        [],
        "Number of consumers in the group, each with its own connections. Default: 1.",
        "COUNT",
        1,
        1024
    );
    private readonly Option<bool> tail = OptionOf.Flag("--tail", "Consume while the messages are being published, instead of afterwards.");

    public static void AddTo(CommandTree tree, Command group)
    {
        BenchQueueCommand queue = new();
        Command command = new("queue", "Measure the throughput and acknowledgement latency of a shared consumer group.")
        {
            queue.workers,
            queue.tail,
        };
        foreach (
            Option option in queue
                .options.OfTopic.Concat(queue.options.OfLoad)
                .Concat(queue.options.OfMachine)
                .Where(option => option != queue.options.Duration)
        )
        {
            command.Options.Add(option);
        }

        tree.Add(
            group,
            command,
            new CommandText(
                "The benchmark publishes --messages messages (default: 500,000). The workers then receive and acknowledge every message, "
                    + "and the measurement ends when the broker confirms the last acknowledgement. With --tail, the workers consume during "
                    + "publishing, and end-to-end latency is also measured.",
                ("goqueue bench queue --messages 1000000", "measure the maximum throughput of one worker"),
                (
                    "goqueue bench queue --tail --rate 10000 --messages 100000 --linger 0",
                    "measure delivery and acknowledgement latency at 10,000 messages per second"
                )
            ),
            session => session.WithClientAsync(client => queue.RunAsync(session, client))
        );
    }

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        await using BenchTopic topic = await options.OpenTopicAsync(session, client);
        bool atTail = session.Get(tail);
        LoadPlan plan = options.Plan(session, topic, TimeSpan.Zero) with
        {
            Messages = session.Get(options.Messages) ?? DefaultMessages,
            Duration = null,
            WarmUp = session.Get(options.WarmUp) ?? TimeSpan.Zero,
        };
        ProducerOptions producerOptions = options.ForProducer(session, usualLinger: TimeSpan.FromMilliseconds(5));
        GroupConsumerOptions group = new()
        {
            Group = $"bench-{Guid.NewGuid():N}",
            Topics = [topic.Name],
            Start = StartPosition.Earliest,
        };
        OnceCheck check = new(topic.Partitions);
        QueueWorker[] all = [.. Enumerable.Range(0, (int)(session.Get(workers) ?? 1)).Select(_ => new QueueWorker(session, group, check))];
        ResourceMeter meter = new((int?)session.Get(options.ServerProcess));
        try
        {
            using CancellationTokenSource enough = CancellationTokenSource.CreateLinkedTokenSource(session.Cancel);
            await using LoadGenerator load = new(session, plan, producerOptions);
            Task working = Task.CompletedTask;
            if (atTail)
            {
                load.Schedule();
                Array.ForEach(all, worker => worker.MeasureFrom = load.MeasureFrom);
                working = WorkAsync(all, meter, enough.Token);
            }

            await ProgressDisplay.RunAsync(
                session,
                "written",
                plan.Messages,
                quiet: false,
                () => load.Acknowledged,
                () => load.RunAsync(static () => Task.CompletedTask, session.Cancel)
            );
            if (load.Recorders.Select(recorder => recorder.Tally.FirstError).FirstOrDefault(first => first is not null) is { } error)
            {
                throw error;
            }

            working = atTail ? working : WorkAsync(all, meter, enough.Token);
            await ProgressDisplay.RunAsync(
                session,
                "acknowledged",
                load.Acknowledged,
                quiet: false,
                () => check.Distinct,
                () => ReachAsync(check, load.Acknowledged, working, session.Cancel)
            );
            await enough.CancelAsync();
            await working;
            meter.Stop();
            return await ReportAsync(session, topic, plan, producerOptions, all, check, load.Acknowledged, meter);
        }
        finally
        {
            foreach (QueueWorker worker in all)
            {
                await worker.DisposeAsync();
            }

            await ForgetAsync(session, client, group.Group);
        }
    }

    private static Task WorkAsync(QueueWorker[] all, ResourceMeter meter, CancellationToken cancel)
    {
        meter.Start();
        return Task.WhenAll(all.Select(worker => Task.Run(() => worker.RunAsync(cancel), CancellationToken.None)));
    }

    private static async Task ReachAsync(OnceCheck check, long wanted, Task working, CancellationToken cancel)
    {
        long seen = -1;
        for (
            long since = Stopwatch.GetTimestamp();
            check.Distinct < wanted
                && !working.IsCompleted
                && !cancel.IsCancellationRequested
                && Stopwatch.GetElapsedTime(since) < IdleTimeout;

        )
        {
            if (check.Distinct != seen)
            {
                (seen, since) = (check.Distinct, Stopwatch.GetTimestamp());
            }

            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }

    private static async Task ForgetAsync(Session session, GoQueueClient client, string group)
    {
        try
        {
            await client.Groups.DeleteAsync(group, CancellationToken.None);
        }
        catch (GoQueueException e)
        {
            session.Notices.Info($"could not delete benchmark group {group}: {e.Detail}");
        }
    }

    private async Task<ExitCode> ReportAsync(
        Session session,
        BenchTopic topic,
        LoadPlan plan,
        ProducerOptions producerOptions,
        QueueWorker[] all,
        OnceCheck check,
        long expected,
        ResourceMeter meter
    )
    {
        FlushProbe? probe = await options.ProbeAsync(session);
        LatencyHistogram acknowledged = new();
        LatencyHistogram received = new();
        foreach (QueueWorker worker in all)
        {
            acknowledged.Add(worker.Acknowledged);
            received.Add(worker.Received);
        }

        long first = all.Where(worker => worker.FirstTicks > 0).Select(worker => worker.FirstTicks).DefaultIfEmpty(0).Min();
        double seconds = Math.Max(1e-9, (all.Max(worker => worker.LastTicks) - first) / (double)Stopwatch.Frequency);
        bool isComplete = check.Distinct == expected && all.Sum(worker => worker.Failures) == 0;
        BenchReport report = new();
        report
            .Add("result")
            .Number("messages", check.Distinct, 0)
            .Number("seconds", seconds, 3)
            .Number("messagesPerSecond", check.Distinct / seconds, 0)
            .Number("megabytesPerSecond", all.Sum(worker => worker.Bytes) / seconds / 1e6, 1);
        report.Latency("acknowledgedMs", acknowledged);
        if (received.Count > 0)
        {
            report.Latency("receivedMs", received);
        }

        report
            .Add("verification")
            .Flag("complete", isComplete)
            .Number("expected", expected, 0)
            .Number("received", check.Distinct, 0)
            .Number("again", check.Repeated, 0)
            .Number("lostAcknowledgements", all.Sum(worker => worker.Failures), 0);
        meter.AddTo(report, check.Distinct);
        BenchConditions
            .Add(report, session, topic, plan, producerOptions)
            .Text("working", session.Get(tail) ? "tail, while written" : "catch-up, from the start")
            .Number("workers", all.Length, 0);
        session.Results.Write(report.Machine(MachineFacts.Read()).Probe(probe).ToResult());
        if (session.Interruption.Happened)
        {
            return ExitCode.Interrupted;
        }

        return isComplete
            ? ExitCode.Ok
            : throw new CommandFailure(
                check.Distinct == 0 ? ExitCode.Refused : ExitCode.PartlyDone,
                $"{check.Distinct} of {expected} messages were received and acknowledged",
                "see `verification` above"
            );
    }
}
