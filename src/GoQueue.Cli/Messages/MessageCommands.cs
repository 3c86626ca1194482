using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using GoQueue.Cli.Explain;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Topics;
using GoQueue.Cli.Transactions;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Messages;

/// <summary><c>goqueue message</c>: finds and reads individual messages without consuming them.</summary>
internal static class MessageCommands
{
    private const int LargestPage = 500;
    private const int DefaultMax = 50;
    private const string DefaultFormat = "%p/%o  %D  %k  %v\\n";

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("message", "Search, fetch and explain individual messages without consuming them."),
            CommandText.None
        );
        AddSearch(tree, group);
        AddGet(tree, group);
        ExplainCommand.AddTo(tree, group);
    }

    private static void AddSearch(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Option<string?> key = OptionOf.Text("--key", "Match only messages with this key.", "KEY");
        Option<string?> header = OptionOf.Text(
            "--header",
            "Match only messages with this header and, if given, this value.",
            "NAME[=VALUE]"
        );
        Option<string?> text = OptionOf.Text("--text", "Match only messages whose value contains this text (case-sensitive).", "TEXT");
        Option<string?> time = OptionOf.Text("--from-time", "Start at this time: RFC 3339, Unix milliseconds, or relative (-1h).", "TIME");
        Option<long?> partition = OptionOf.Whole("--partition", ["-p"], "Search only this partition.", "NUMBER", 0, int.MaxValue);
        Option<bool> oldest = OptionOf.Flag("--oldest-first", "Search from oldest to newest. Default: newest to oldest.");
        Option<long?> max = OptionOf.Whole("--max", [], "Stop after this many matches. Default: 50.", "COUNT", 1, int.MaxValue);
        Option<long?> valueLimit = OptionOf.Size(
            "--value-limit",
            "Maximum number of bytes to show of each value, up to 1 MiB. Default: 1KiB."
        );
        Option<string?> format = OptionOf.Text(
            "--format",
            $"Output format of each message, as in `goqueue consume`. Default: '{DefaultFormat}'.",
            "FORMAT"
        );
        tree.Add(
            group,
            new Command("search", "Search all partitions of a topic on the server.")
            {
                topic,
                key,
                header,
                text,
                time,
                partition,
                oldest,
                max,
                valueLimit,
                format,
            },
            new CommandText(
                "A message must match all filters. Results are ordered by timestamp.",
                ("goqueue message search orders --text 4711", "find the newest messages that contain 4711"),
                (
                    "goqueue message search orders --key customer-17 --from-time -1h --oldest-first",
                    "find one customer's messages from the last hour"
                ),
                ("goqueue message search orders --header trace=abc -o json", "print each match with its metadata as one line of JSON")
            ),
            session =>
                session.WithClientAsync(client =>
                {
                    SearchMessagesRequest request = new() { Topic = session.Get(topic), OldestFirst = session.Get(oldest) };
                    Set(session.Get(key), value => request.Key = ByteString.CopyFromUtf8(value));
                    Set(session.Get(header), value => request.Header = value);
                    Set(session.Get(text), value => request.Text = ByteString.CopyFromUtf8(value));
                    Set(session.Get(time), value => request.FromTimeMs = OffsetsCommand.ReadTime(session, value).ToUnixTimeMilliseconds());
                    if (session.Get(partition) is { } only)
                    {
                        request.Partition = (int)only;
                    }

                    if (session.Get(valueLimit) is { } bytes)
                    {
                        request.ValueLimit = (int)Math.Min(bytes, int.MaxValue);
                    }

                    return SearchAsync(session, client, request, FormatOf(session, session.Get(format)), session.Get(max) ?? DefaultMax);
                })
        );
    }

    private static async Task<ExitCode> SearchAsync(
        Session session,
        GoQueueClient client,
        SearchMessagesRequest request,
        MessageFormat format,
        long max
    )
    {
        int[]? partitions = request.HasPartition ? [request.Partition] : null;
        Task<string?> warning = OpenTransactions.FindWarningAsync(client, request.Topic, partitions, session.Cancel);
        long found = 0;
        long searched = 0;
        SearchMessagesResponse page;
        do
        {
            request.Limit = (int)Math.Min(LargestPage, max - found);
            page = await client.Messages.SearchAsync(request, session.Cancel);
            foreach (Message message in page.Messages)
            {
                Print(session, request.Topic, message, format);
            }

            session.Streams.Output.Flush();
            found += page.Messages.Count;
            searched += page.Searched;
            request.Cursor = page.Cursor;
        } while (found < max && page.Cursor.Length > 0 && (page.Searched > 0 || page.Messages.Count > 0));

        if (page.Unread.Count == 0) // otherwise the check would wait for the unavailable partitions
        {
            await OpenTransactions.WarnAsync(session, warning);
        }

        foreach (UnreadPartition unread in page.Unread)
        {
            session.Notices.Info($"goqueue: partition {unread.Partition} could not be read: {unread.Detail}");
        }

        session.Notices.Info(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{found} found; {searched} offsets "
                    + $"searched{(page.Left > 0 ? $", {page.Left} remaining: increase --max to find more" : string.Empty)}"
            )
        );
        return page.Unread.Count > 0 ? ExitCode.PartlyDone : ExitCode.Ok;
    }

    private static void AddGet(CommandTree tree, Command group)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<int> partition = new("partition") { Description = "Partition number." };
        Argument<long> offset = new("offset") { Description = "Offset of the message." };
        tree.Add(
            group,
            new Command("get", "Print the raw value of one message.") { topic, partition, offset },
            new CommandText(
                "To see the delivery state of the message, use `goqueue message explain`.",
                ("goqueue message get orders 2 41 > invoice.pdf", "save the value to a file"),
                ("goqueue message get orders 2 41 -o json", "include the key, headers and timestamp")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    (string name, int at, long place) = (session.Get(topic), session.Get(partition), session.Get(offset));
                    Message message = await client.Messages.GetAsync(name, at, place, session.Cancel)
                        ?? throw CommandFailure.Refused(
                            $"no readable message at offset {place} of partition {at}: it was removed, has expired or never existed",
                            $"goqueue message explain {name} {at} {place}"
                        );
                    if (session.Format != OutputFormat.Table)
                    {
                        session.Results.Write(new CommandResult(DocumentOf(name, message), []));
                        return ExitCode.Ok;
                    }

                    session.Streams.Output.Write(message.Value.Span);
                    session.Streams.Output.Flush();
                    return ExitCode.Ok;
                })
        );
    }

    private static void Print(Session session, string topic, Message message, MessageFormat format)
    {
        if (session.Format == OutputFormat.Table)
        {
            format.Write(PrintedMessage.Of(topic, message), session.Streams.Output);
        }
        else
        {
            session.Results.WriteOneOfMany(DocumentOf(topic, message));
        }
    }

    private static JsonObject DocumentOf(string topic, Message message)
    {
        JsonObject document = MessageJson.Of(PrintedMessage.Of(topic, message));
        if (message.HasValueSize)
        {
            document["valueSize"] = message.ValueSize;
            document["truncated"] = message.Value.Length < message.ValueSize;
        }

        return document;
    }

    private static MessageFormat FormatOf(Session session, string? text)
    {
        if (text is not null && session.Format != OutputFormat.Table)
        {
            throw CommandFailure.Usage(
                $"--format cannot be combined with -o {session.Format.ToString().ToLowerInvariant()}",
                "remove one of them"
            );
        }

        return MessageFormat.TryParse(text ?? DefaultFormat, out MessageFormat format, out string error)
            ? format
            : throw CommandFailure.Usage($"invalid --format: {error}", "see `goqueue consume --help`");
    }

    private static void Set(string? value, Action<string> set)
    {
        if (value is not null)
        {
            set(value);
        }
    }
}
