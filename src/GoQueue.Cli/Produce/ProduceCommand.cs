using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Bench;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Produce;

/// <summary><c>goqueue produce</c>: reads messages, hands them to the producer, and accounts for every one of them at the end.</summary>
internal sealed class ProduceCommand
{
    private readonly Argument<string> topic;
    private readonly ProduceOptions options = new();

    private ProduceCommand(CommandTree tree)
    {
        topic = tree.ExistingTopic();
    }

    public static void AddTo(CommandTree tree)
    {
        ProduceCommand produce = new(tree);
        Command command = new("produce", "Publish messages from standard input, arguments or files.") { produce.topic };
        foreach (Option option in produce.options.All)
        {
            command.Options.Add(option);
        }

        tree.Add(
            null,
            command,
            new CommandText(
                "Each line of standard input is one message, and an empty line is an empty message. Lines are stored as UTF-8 without "
                    + "carriage returns or byte order marks. Invalid text is rejected with its line number; use --raw to send the bytes "
                    + "unchanged. Files that are read line by line are validated completely before anything is sent.\n\n"
                    + "--input json accepts the output of `goqueue consume -o json` and the REST API: key or keyBase64, value or valueBase64, "
                    + "headers, timestamp, messageId and priority. A value that is not a string is stored as JSON. The fields topic, partition "
                    + "and offset are ignored. Copies of unique jobs are ordinary messages, to which the deduplication window applies.\n\n"
                    + "In a topic with a job history, a message without an ID gets a generated ID. "
                    + "The command prints the ID of a single --message.\n\n"
                    + "--input csv accepts a table with a header row, separated by commas, semicolons or tabs. Each further row becomes a JSON "
                    + "object whose values are strings.\n\n"
                    + "The command reports the number of acknowledged messages (on standard output with -o json). It stops at the first "
                    + "permanent error, with exit code 1 if no message was acknowledged and 4 otherwise.",
                ("seq 1 1000 | goqueue produce orders", "publish 1,000 messages"),
                ("goqueue produce orders -m hello -m world --key customer-1 --header trace=abc", "publish two messages with the same key"),
                ("goqueue produce prices --file prices.tsv --lines --key-separator '\\t'", "take the keys from the first column"),
                ("goqueue consume orders -o json | goqueue produce copy --input json", "copy messages with keys, headers and timestamps"),
                ("goqueue produce products --input csv --file products.csv --key-column sku", "publish the rows of a spreadsheet"),
                (
                    "goqueue produce orders --file orders.txt --lines --message-id import-17",
                    "publish idempotently, so that a retry within the deduplication window stores no duplicates"
                ),
                ("goqueue produce syncs -m v2 --message-id account-7 --replace", "replace the waiting run of a job in a job queue"),
                ("goqueue produce images --file cat.jpg --key cat", "publish a file as one message"),
                ("goqueue produce prices --key old-product --tombstone", "delete a key from a compacted topic"),
                ("goqueue produce orders -m 'remind them' --delay 24h", "deliver a message in 24 hours (see goqueue delayed)"),
                ("goqueue produce orders --count 100000 --rate 5000", "generate load (use goqueue bench for measurements)")
            ),
            session => session.WithClientAsync(client => produce.RunAsync(session, client))
        );
    }

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        MessageSource source = options.Source(session);
        ProducerMessage template = options.Template(session);

        // Fail fast: the producer itself would wait a minute for a missing server or topic.
        TopicDescription described = await client.Admin.DescribeTopicAsync(session.Get(topic), session.Cancel);
        await using GoQueueProducer? ids = described.Configuration.JobHistory > TimeSpan.Zero ? client.CreateProducer() : null;
        if (ids is not null && source.Total == 1 && !session.IsGiven(options.MessageId) && NeedsId(template))
        {
            template = template with { MessageId = await ids.NewMessageIdAsync(described.Name, session.Cancel) };
        }

        if (source.IsRepeatable)
        {
            // Validate all input first. Otherwise a rerun after an error in a late line would duplicate the earlier lines.
            await foreach (OutgoingMessage _ in source.ReadAsync(session.Cancel)) { }
        }

        if (options.IsDelayed(session, out DateTimeOffset? at, out TimeSpan after))
        {
            return await new DelayedSending(session, client, session.Get(topic), at, after, session.Get(options.ScheduleKey)).RunAsync(
                template,
                session.Get(options.Priority),
                WithIdAsync,
                source.ReadAsync(session.Cancel)
            );
        }

        DeliveryTally tally = new();
        long start = Stopwatch.GetTimestamp();
        Exception? failure = null;
        await using (GoQueueProducer producer = client.CreateProducer(options.ForProducer(session, tally.OnDelivery)))
        {
            bool typed = source.Total is null && session.Streams.InputIsTerminal && !session.IsGiven(options.Files);
            if (typed)
            {
                session.Notices.Info("reading messages from the terminal, one per line; press Ctrl-D to finish");
            }

            try
            {
                await ProgressDisplay.RunAsync(
                    session,
                    "acknowledged",
                    typed ? 0 : source.Total,
                    typed,
                    () => tally.Acknowledged,
                    () => SendAsync(session, producer, template, source.ReadAsync(session.Cancel), source.Total == 1, tally)
                );
            }
            catch (Exception e) when (e is GoQueueException or CommandFailure or OperationCanceledException)
            {
                failure = e;
            }

            // Flush accepted messages even after Ctrl-C. A second Ctrl-C exits the process.
            await producer.FlushAsync(CancellationToken.None);
        }

        return Report(session, tally, Stopwatch.GetElapsedTime(start), failure ?? tally.FirstError);

        async Task<ProducerMessage> WithIdAsync(ProducerMessage message, long number)
        {
            message = WithId(message, session.Get(options.MessageId), number, source.Total == 1);
            if (ids is not null && NeedsId(message))
            {
                message = message with { MessageId = await ids.NewMessageIdAsync(described.Name, session.Cancel) };
            }

            return WithToken(message, session.Get(options.UniqueToken));
        }
    }

    /// <summary>A unique job needs an ID from the user, because a generated one would never match.</summary>
    private static bool NeedsId(in ProducerMessage message) =>
        message is { MessageId: null, IsUnique: false, Replace: false }
        && !message.Headers.ToArray().Any(static header => header.Key == RecordId.HeaderName);

    private async Task SendAsync(
        Session session,
        GoQueueProducer producer,
        ProducerMessage template,
        IAsyncEnumerable<OutgoingMessage> messages,
        bool isSingle,
        DeliveryTally tally
    )
    {
        string name = session.Get(topic);
        OpenLoopPacer? pacer = session.Get(options.Rate) is { } rate ? new OpenLoopPacer(Stopwatch.GetTimestamp(), rate) : null;
        PriorityLane? priority = session.Get(options.Priority);
        string? ids = session.Get(options.MessageId);
        string? token = session.Get(options.UniqueToken);
        long number = 0;
        await foreach (OutgoingMessage message in messages)
        {
            if (tally.FirstError is { } error)
            {
                throw error;
            }

            if (pacer is not null && pacer.TimeUntil(number) is { Ticks: > 0 } early)
            {
                await Task.Delay(early, session.Cancel);
            }

            session.Cancel.ThrowIfCancellationRequested();
            ProducerMessage sent = WithToken(WithId(message.Onto(template, priority), ids, number, isSingle), token);

            if (!producer.TryEnqueue(name, sent))
            {
                await producer.EnqueueAsync(name, sent, 0, session.Cancel);
            }

            tally.MessageId = number == 0 ? sent.MessageId : null;
            number++;
        }
    }

    /// <param name="ids">The ID prefix, or the whole ID for a single message; null for none. An existing message ID is kept.</param>
    private static ProducerMessage WithId(in ProducerMessage message, string? ids, long number, bool isSingle) =>
        ids is null || message.MessageId is not null
            ? message
            : message with
            {
                MessageId = isSingle ? ids : string.Create(CultureInfo.InvariantCulture, $"{ids}/{number}"),
            };

    private static ProducerMessage WithToken(in ProducerMessage message, string? token) =>
        token is null ? message : message.WithUniqueToken(token);

    private ExitCode Report(Session session, DeliveryTally tally, TimeSpan elapsed, Exception? failure)
    {
        string acks = session.Get(options.Acks) == ProducerAcks.None ? "sent without acknowledgement" : "acknowledged";
        string where = FormatPartitions(
            tally
                .Partitions.Where(static partition => partition.New.IsKnown)
                .Select(static partition => $"partition {partition.Partition}: {partition.New}")
        );
        where =
            session.Get(options.Acks) == ProducerAcks.None
                ? FormatPartitions(tally.Partitions.Select(static partition => $"{partition.Count} to partition {partition.Partition}"))
                : where;
        if (tally.Acknowledged > 0 || failure is null or OperationCanceledException)
        {
            session.Notices.Info(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{tally.Acknowledged} {(tally.Acknowledged == 1 ? "message" : "messages")} {acks} in {elapsed.TotalSeconds:0.00} s{(tally.Acknowledged == 0 && failure is null ? ": there was nothing to send" : where)}"
                )
            );
        }

        if (tally is { Acknowledged: 1, MessageId: { } id } && !session.IsGiven(options.MessageId))
        {
            session.Notices.Info($"message id: {id}");
        }

        if (tally.Duplicates > 0)
        {
            string repeated = FormatPartitions(
                tally
                    .Partitions.Where(static partition => partition.Repeated.IsKnown)
                    .Select(static partition => $"partition {partition.Partition}: {partition.Repeated}")
            );
            string which =
                tally.Acknowledged == 1 ? "it was"
                : tally.Duplicates == 1 ? "1 of them was"
                : $"{tally.Duplicates} of them were";
            session.Notices.Info($"{which} already stored{repeated}");
        }

        if (session.Format != OutputFormat.Table)
        {
            session.Results.Write(new CommandResult(Summary(session, tally, elapsed)));
        }

        if (tally.Failed > 0)
        {
            session.Notices.Info(
                $"{tally.Failed} failed: " + string.Join(", ", tally.Errors.Select(error => $"{ErrorCodes.Name(error.Code)} {error.Count}"))
            );
        }

        if (failure is null)
        {
            return ExitCode.Ok;
        }

        CommandFailure translated = failure is GoQueueException refused
            ? FailureTranslation.OfServer(refused, session.Server)
            : FailureTranslation.Translate(failure, session.Interruption.Happened);
        bool partly = tally.Acknowledged > 0 && translated.Code is (ExitCode.Refused or ExitCode.CannotConnect);
        throw partly ? new CommandFailure(ExitCode.PartlyDone, translated.Message, translated.Next, translated.InnerException) : translated;
    }

    /// <summary>Formats the items in parentheses, or returns an empty string if there are too many.</summary>
    private static string FormatPartitions(IEnumerable<string> places) =>
        places.ToArray() is { Length: > 0 and <= 8 } few ? $" ({string.Join(", ", few)})" : string.Empty;

    private JsonObject Summary(Session session, DeliveryTally tally, TimeSpan elapsed)
    {
        JsonArray partitions = [];
        foreach (PartitionTally partition in tally.Partitions)
        {
            partitions.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["partition"] = partition.Partition,
                        ["acknowledged"] = partition.Count,
                        ["firstOffset"] = partition.New.IsKnown ? partition.New.First : null,
                        ["lastOffset"] = partition.New.IsKnown ? partition.New.Last : null,
                    }
            );
        }

        JsonObject errors = [];
        foreach ((ErrorCode code, long count) in tally.Errors)
        {
            errors[ErrorCodes.Name(code)] = count;
        }

        return new JsonObject
        {
            ["topic"] = session.Get(topic),
            ["messageId"] = tally.MessageId,
            ["acknowledged"] = tally.Acknowledged,
            ["duplicates"] = tally.Duplicates,
            ["failed"] = tally.Failed,
            ["seconds"] = Math.Round(elapsed.TotalSeconds, 6),
            ["partitions"] = partitions,
            ["errors"] = errors,
        };
    }
}
