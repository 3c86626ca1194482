using System.CommandLine;
using System.Diagnostics;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary>
/// <c>goqueue bench priorities</c>: measures each priority's share of a group's deliveries while every priority has a backlog.
/// </summary>
internal sealed class BenchPrioritiesCommand
{
    private const int Lanes = 5;

    /// <summary>
    /// The measured fraction of one priority's messages. Partitions are read at different speeds, so after this point a partition may run
    /// out of a priority, whose share then goes to the others.
    /// </summary>
    private const double Measured = 0.6;

    private static readonly int[] DefaultWeights = [50, 25, 15, 7, 3];

    private readonly BenchOptions options = new();

    public static void AddTo(CommandTree tree, Command group)
    {
        BenchPrioritiesCommand priorities = new();
        Command command = new("priorities", "Measure each priority's share of the deliveries to a consumer group.");
        foreach (
            Option option in priorities
                .options.OfTopic.Concat([priorities.options.Messages, priorities.options.Size])
                .Concat(priorities.options.OfMachine)
        )
        {
            command.Options.Add(option);
        }

        tree.Add(
            group,
            command,
            new CommandText(
                "The benchmark publishes the same number of messages for each priority. One worker then consumes until most messages of "
                    + "one priority are delivered. The shares should match the weights 50, 25, 15, 7 and 3.",
                ("goqueue bench priorities --messages 1000000", "use 200,000 messages per priority")
            ),
            session => session.WithClientAsync(client => priorities.RunAsync(session, client))
        );
    }

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        await using BenchTopic topic = await options.OpenTopicAsync(session, client);
        long perLane = Math.Max(1, (session.Get(options.Messages) ?? 500_000) / Lanes);
        await WriteAsync(session, client, topic, perLane);
        ResourceMeter meter = new((int?)session.Get(options.ServerProcess));
        long[] taken = new long[Lanes];
        string name = $"bench-{Guid.NewGuid():N}";
        meter.Start();
        long began = Stopwatch.GetTimestamp();
        await using (
            GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
                new GroupConsumerOptions
                {
                    Group = name,
                    Topics = [topic.Name],
                    Start = StartPosition.Earliest,
                }
            )
        )
        {
            await foreach (GroupMessage message in consumer.ReadAsync(session.Cancel))
            {
                message.Ack();
                if (
                    StampedPayload.TryRead(message.Value, out StampedPayload stamp)
                    && stamp.Producer is >= 0 and < Lanes
                    && ++taken[stamp.Producer] >= perLane * Measured
                )
                {
                    break;
                }
            }
        }

        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        meter.Stop();
        await client.Groups.DeleteAsync(name, CancellationToken.None);

        long all = taken.Sum();
        double[] shares = [.. taken.Select(count => 100.0 * count / all)];
        BenchReport report = new();
        report
            .Add("result")
            .Number("messages", all, 0)
            .Number("seconds", seconds, 3)
            .Number("messagesPerSecond", all / seconds, 0)
            .Number("largestDeviation", shares.Select(static (share, lane) => Math.Abs(share - DefaultWeights[lane])).Max(), 2);
        BenchReport.Section percent = report.Add("sharesPercent");
        for (int lane = 0; lane < Lanes; lane++)
        {
            percent.Number(PriorityText.All[lane].Word, shares[lane], 2);
        }

        meter.AddTo(report, all);
        report
            .Add("conditions")
            .Text("server", session.Server.ToString())
            .Text("topic", topic.Name)
            .Number("messagesPerPriority", perLane, 0)
            .Number("partitions", topic.Partitions, 0)
            .Number("valueBytes", options.SizeOf(session), 0)
            .Text("client", VersionCommand.Number);
        session.Results.Write(report.Machine(MachineFacts.Read()).Probe(await options.ProbeAsync(session)).ToResult());
        return ExitCode.Ok;
    }

    /// <summary>Writes the same number of messages of each priority to each partition, because shares apply per partition.</summary>
    private async Task WriteAsync(Session session, GoQueueClient client, BenchTopic topic, long perLane)
    {
        long stored = 0;
        GoQueueException? failure = null;
        byte[] value = StampedPayload.NewValue(options.SizeOf(session), seed: 1);
        await using GoQueueProducer producer = client.CreateProducer(
            new ProducerOptions
            {
                KeepOrderAcrossPriorities = false,
                OnDelivery = (in BatchDelivery delivery) =>
                {
                    failure ??= delivery.Error;
                    Interlocked.Add(ref stored, delivery.Error is null ? delivery.Count : 0);
                },
            }
        );
        await ProgressDisplay.RunAsync(
            session,
            "written",
            perLane * Lanes,
            quiet: false,
            () => Interlocked.Read(ref stored),
            async () =>
            {
                for (long n = 0; n < perLane * Lanes; n++)
                {
                    int lane = (int)(n % Lanes);
                    new StampedPayload(lane, n / Lanes, 0).WriteTo(value);
                    await producer.EnqueueAsync(
                        topic.Name,
                        new ProducerMessage(null, value)
                        {
                            Priority = PriorityText.All[lane].Value,
                            Partition = (int)(n / Lanes % topic.Partitions),
                        },
                        0,
                        session.Cancel
                    );
                }

                await producer.FlushAsync(session.Cancel);
            }
        );
        if (failure is not null)
        {
            throw failure;
        }
    }
}
