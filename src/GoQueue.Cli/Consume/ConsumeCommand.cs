using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Output;
using GoQueue.Cli.Schemas;
using GoQueue.Cli.Transactions;
using GoQueue.Client;

namespace GoQueue.Cli.Consume;

/// <summary><c>goqueue consume</c>: prints messages as they come, byte for byte.</summary>
internal sealed class ConsumeCommand
{
    private readonly Argument<string> topic;
    private readonly ConsumeOptions options = new();

    private ConsumeCommand(CommandTree tree)
    {
        topic = tree.ExistingTopic();
    }

    public static void AddTo(CommandTree tree)
    {
        ConsumeCommand consume = new(tree);
        Command command = new("consume", "Consume messages and print them.") { consume.topic };
        foreach (Option option in consume.options.All)
        {
            command.Options.Add(option);
        }

        tree.Add(
            null,
            command,
            new CommandText(
                $"By default, the command starts at the oldest message and exits when it reaches the end offsets that it saw at startup. "
                    + $"With --follow, it starts at the end and waits for new messages. Messages are printed in order within each partition. "
                    + $"Without --group, no offsets are committed.\n\n"
                    + $"With --group, consumers in the same group share the messages until Ctrl-C, --max or --timeout. Printed messages are "
                    + $"acknowledged, and the rest are released. A new group starts at the oldest message, or at the end with --follow. The "
                    + $"topic name may contain the wildcard *.\n\n"
                    + $"A --format string contains text and these placeholders: {MessageFormat.Letters}.\n\n"
                    + $"With -o json, each message is one line of JSON, which `goqueue produce --input json` accepts. Keys and values that are "
                    + $"not UTF-8 appear as keyBase64 and valueBase64, and such header values as {{\"$base64\":\"...\"}}. A repeated header "
                    + $"appears as an array.\n\n"
                    + $"With --follow, --max and --timeout, the exit code is 4 if fewer than --max messages arrive and 1 if none arrive. "
                    + "Without --follow, it is 4 if the timeout expires before the end of the topic.",
                ("goqueue consume orders", "print all messages, one value per line"),
                ("goqueue consume orders --follow --format '%p/%o %k %v\\n'", "print new messages with partition, offset and key"),
                ("goqueue consume orders --from-time -1h -o json", "print the last hour as JSON lines"),
                ("goqueue consume orders --partition 0 --offset -10", "print the last ten messages of partition 0"),
                ("goqueue consume orders --key customer-1 --header trace=abc", "filter by key and header"),
                ("goqueue consume orders --decode", "decode Avro, Protobuf and JSON Schema messages to JSON"),
                ("goqueue consume orders --group billing", "consume as a member of a group; run this in two terminals"),
                ("goqueue consume 'orders-*' --group billing", "consume all matching topics, including those created later"),
                (
                    "goqueue consume orders -o json | goqueue produce copy --input json",
                    "copy messages with keys, headers and timestamps to another topic"
                )
            ),
            session => session.WithClientAsync(client => consume.RunAsync(session, client))
        );
    }

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        MessagePrinter printer = new(
            session,
            options.ReadFormat(session),
            options.Filter(session),
            session.Get(options.Decode) ? new SchemaDecoder(session, client) : null
        );
        if (session.Format != OutputFormat.Table && session.IsGiven(options.Format))
        {
            throw CommandFailure.Usage(
                $"--format cannot be combined with -o {session.Format.ToString().ToLowerInvariant()}",
                "remove one of them"
            );
        }

        if (session.Get(options.Group) is { } group)
        {
            return await new GroupReading(session, options, printer).RunAsync(client, options.ForGroup(session, session.Get(topic), group));
        }

        if (
            session.IsGiven(options.Acknowledge)
            || session.IsGiven(options.Visibility)
            || session.IsGiven(options.Exclusive)
            || session.IsGiven(options.Single)
            || session.IsGiven(options.KeyOrder)
        )
        {
            throw CommandFailure.Usage("--ack, --visibility, --exclusive, --single and --key-order require --group", "add --group NAME");
        }

        ConsumerOptions consumerOptions = options.ForConsumer(session, session.Get(topic));
        long? offset = options.ReadOffset(session);

        // Fail fast: the consumer itself would keep waiting for an unreachable server.
        TopicDescription described = await client.Admin.DescribeTopicAsync(session.Get(topic), session.Cancel);

        // A read that stops at the end would never finish an offline partition.
        Contracts.V1.UnavailablePartition[] offline = consumerOptions is { StopAtEnd: true, Partitions: null }
            ? PartialOutput.Omitted(described, static one => one.Leader.Length == 0)
            : [];
        if (offline.Length > 0)
        {
            consumerOptions = consumerOptions with
            {
                Partitions = [.. described.Without(offline).Partitions.Select(static one => one.Index)],
            };
        }

        if (offset is { } start)
        {
            consumerOptions = consumerOptions with
            {
                StartOffsets = await ConsumeOptions.StartsAsync(consumerOptions, session, client, start),
            };
        }

        Task<string?> warning = consumerOptions is { StopAtEnd: true, Isolation: Isolation.Committed }
            ? OpenTransactions.FindWarningAsync(client, consumerOptions.Topic, consumerOptions.Partitions, session.Cancel)
            : Task.FromResult<string?>(null);
        await using GoQueueConsumer consumer = client.CreateConsumer(consumerOptions);
        bool quiet = false;
        try
        {
            quiet = !await ReadAsync(session, consumer, printer);
        }
        catch (OperationCanceledException) when (session.Interruption.Happened)
        {
            session.Streams.Output.Flush();
            session.Notices.Info($"interrupted after {printer.Count} {(printer.Count == 1 ? "message" : "messages")}");
            return ExitCode.Interrupted;
        }

        session.Streams.Output.Flush();
        if (!quiet && printer.Count != session.Get(options.Max))
        {
            await OpenTransactions.WarnAsync(session, warning);
        }

        session.Notices.Detail($"{printer.Count} messages");
        if (quiet && consumerOptions.StopAtEnd)
        {
            session.Notices.Info("goqueue: the timeout expired before the end of the topic");
            session.Notices.Info("  next: increase --timeout, or look for offline partitions with `goqueue cluster health`");
            return ExitCode.PartlyDone;
        }

        ExitCode partial = session.Notices.Report(offline);
        return quiet ? Shortage(session, options, printer.Count)
            : printer.Count == session.Get(options.Max) ? ExitCode.Ok
            : partial;
    }

    /// <summary>Prints messages until the end or the maximum count. Returns false if the idle timeout expires first.</summary>
    private async Task<bool> ReadAsync(Session session, GoQueueConsumer consumer, MessagePrinter printer)
    {
        long max = session.Get(options.Max) ?? long.MaxValue;
        TimeSpan quietTime = session.Get(options.IdleTimeout) ?? Timeout.InfiniteTimeSpan;
        using CancellationTokenSource silence = CancellationTokenSource.CreateLinkedTokenSource(session.Cancel);
        silence.CancelAfter(quietTime);
        ReaderWatch reader = ReaderWatch.Start(session.Streams, silence);
        await using IAsyncEnumerator<MessageBatch> batches = consumer.ReadBatchesAsync(silence.Token).GetAsyncEnumerator(silence.Token);
        try
        {
            while (true)
            {
                // Flush the output whenever the next batch is not ready, so that messages appear promptly.
                if (!await batches.NextAsync(session.Streams.Output.Flush, silence))
                {
                    return true;
                }

                await printer.PrepareAsync(batches.Current);
                if (printer.Print(batches.Current, max))
                {
                    silence.CancelAfter(quietTime);
                }

                if (printer.Count >= max)
                {
                    return true;
                }

                session.Cancel.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException) when (!session.Interruption.Happened)
        {
            reader.ThrowIfGone();
            return false;
        }
    }

    /// <summary>Returns the exit code after a timeout, which is a failure only if a message count was requested.</summary>
    internal static ExitCode Shortage(Session session, ConsumeOptions options, long count)
    {
        if (session.Get(options.Max) is not { } wanted)
        {
            return ExitCode.Ok;
        }

        session.Notices.Info($"goqueue: received {count} of {wanted} messages before the timeout");
        session.Notices.Info("  next: increase --timeout, or check the available offsets with `goqueue offsets`");
        return count == 0 ? ExitCode.Refused : ExitCode.PartlyDone;
    }
}
