using System.CommandLine;
using System.Globalization;
using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Texts;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Produce;

/// <summary>Declares and interprets the options of <c>goqueue produce</c>.</summary>
internal sealed class ProduceOptions
{
    private static readonly (string Word, ProducerAcks Value)[] AcksWords =
    [
        ("none", ProducerAcks.None),
        ("leader", ProducerAcks.Leader),
        ("all", ProducerAcks.All),
    ];

    internal static readonly (string Word, CompressionCodec Value)[] CompressionWords =
    [
        ("none", CompressionCodec.None),
        ("gzip", CompressionCodec.Gzip),
        ("snappy", CompressionCodec.Snappy),
        ("lz4", CompressionCodec.Lz4),
        ("zstd", CompressionCodec.Zstd),
    ];

    public Option<string[]> Messages { get; } =
        OptionOf.Texts("--message", ["-m"], "Publish this text instead of reading standard input.", "TEXT");

    public Option<string[]> Files { get; } =
        OptionOf.Texts("--file", ["-f"], "Publish this file as one message; - for standard input.", "FILE");

    public Option<bool> Lines { get; } = OptionOf.Flag("--lines", "With --file: publish each line as a message.");

    public Option<InputForm?> Form { get; } =
        OptionOf.Choice(
            "--input",
            [],
            "Input format: plain lines, JSON lines, or a table with one message per row. Default: lines for standard input, and one message "
                + "per --file.",
            ("lines", InputForm.Lines),
            ("json", InputForm.Json),
            ("csv", InputForm.Csv),
            ("tsv", InputForm.Tsv)
        );

    public Option<char?> Separator { get; } =
        new("--separator")
        {
            Description = "With --input csv or tsv: the character between cells; \\t is a tab. Default: detected for csv, a tab for tsv.",
            HelpName = "CHARACTER",
            CustomParser = static result =>
            {
                if (result.Tokens[^1].Value.Replace("\\t", "\t", StringComparison.Ordinal) is [char one] && TableSeparator.IsValid(one))
                {
                    return one;
                }

                result.AddError("--separator must be one character other than a space, a quote or a line break");
                return null;
            },
        };

    public Option<string?> KeyColumn { get; } =
        OptionOf.Text("--key-column", "With --input csv or tsv: the column that contains the key.", "NAME");

    public Option<Encoding?> TextEncoding { get; } =
        OptionOf.Encoding("--encoding", "Encoding of input without a byte order mark. Default: UTF-8, or UTF-16 if detected.");

    public Option<bool> Raw { get; } =
        OptionOf.Flag("--raw", "Send lines unchanged, including carriage returns, byte order marks and binary data.");

    public Option<bool> NulDelimited { get; } =
        new("--null", "-0")
        {
            Description = "Split standard input or --lines input at NUL bytes instead of newlines, and send the bytes unchanged.",
        };

    public Option<string?> Key { get; } =
        OptionOf.Text("--key", "Key of every message. Messages with the same key are stored in order.", "KEY");

    public Option<string?> MessageId { get; } =
        OptionOf.Text(
            "--message-id",
            "Message ID for deduplication. Multiple messages get the IDs ID/0, ID/1 and so on, so you can safely resend the same input within "
                + "the topic's deduplication window.",
            "ID"
        );

    public Option<bool> Unique { get; } =
        OptionOf.Flag("--unique", "Treat a message ID as a duplicate exactly while its job is pending. Requires a job history.");

    public Option<bool> Replace { get; } =
        OptionOf.Flag(
            "--replace",
            "Replace the run of the message ID that has not started, or run after the one in progress. Implies --unique."
        );

    public Option<string?> UniqueToken { get; } =
        OptionOf.Text("--unique-token", "With --unique: the same ID and token are a duplicate even after the job has ended.", "TOKEN");

    public Option<string?> IdColumn { get; } =
        OptionOf.Text("--id-column", "With --input csv or tsv: the column that contains the message ID.", "NAME");

    public Option<string?> KeySeparator { get; } =
        OptionOf.Text(
            "--key-separator",
            "Split each line into key and value at this text; \\t is a tab. Blank lines are skipped and quotes are kept (use --input csv for "
                + "tables).",
            "TEXT"
        );

    public Option<bool> Tombstone { get; } =
        OptionOf.Flag("--tombstone", "Publish a null value, so that compaction deletes the key. Requires --key or --key-separator.");

    public Option<string[]> Headers { get; } = OptionOf.Texts("--header", ["-H"], "Header to add to every message.", "NAME=VALUE");

    public Option<long?> Partition { get; } =
        OptionOf.Whole(
            "--partition",
            ["-p"],
            "Publish to this partition instead of selecting one by key or round-robin.",
            "NUMBER",
            0,
            int.MaxValue
        );

    public Option<PriorityLane?> Priority { get; } =
        OptionOf.Choice("--priority", [], "Message priority. Default: normal.", PriorityText.All);

    public Option<string?> Fairness { get; } =
        OptionOf.Text(
            "--fairness-key",
            "Fairness key, such as a customer ID. Shared groups balance deliveries across these keys, so one key cannot starve the others.",
            "KEY"
        );

    public Option<long?> MaxAttempts { get; } =
        OptionOf.Whole(
            "--max-attempts",
            [],
            "Failed deliveries before these messages are dead-lettered. Default: the limit of the group or the topic.",
            "NUMBER",
            1,
            AttemptLimit.Max
        );

    public Option<TimeSpan?> TimeToLive { get; } = OptionOf.Duration("--ttl", "Time to live. Consumers skip the message after it expires.");

    public Option<TimeSpan?> Delay { get; } =
        OptionOf.Duration("--delay", "Deliver the messages after this delay. They are stored immediately but stay invisible until then.");

    public Option<string?> DeliverAt { get; } =
        OptionOf.Text("--deliver-at", "Deliver the messages at this time: RFC 3339 or Unix milliseconds.", "TIME");

    public Option<string?> ScheduleKey { get; } =
        OptionOf.Text(
            "--schedule-key",
            "With --delay or --deliver-at: a key that identifies the pending message. It replaces any pending message with the same schedule "
                + "key.",
            "KEY"
        );

    public Option<ProducerAcks?> Acks { get; } =
        OptionOf.Choice("--acks", [], "Acknowledgement level: none, the leader, or all in-sync replicas. Default: all.", AcksWords);

    public Option<CompressionCodec?> Compression { get; } =
        OptionOf.Choice("--compression", [], "Compression codec for batches. Default: none.", CompressionWords);

    public Option<long?> Count { get; } =
        OptionOf.Whole(
            "--count",
            [],
            "Publish each --message this many times. Without --message, publish message 1, message 2, ...",
            "COUNT",
            1,
            long.MaxValue
        );

    public Option<double?> Rate { get; } = OptionOf.Rate("--rate", "Maximum number of messages per second.");

    public IEnumerable<Option> All =>
        [
            Messages,
            Files,
            Lines,
            Form,
            Separator,
            NulDelimited,
            TextEncoding,
            Raw,
            KeyColumn,
            IdColumn,
            Key,
            MessageId,
            Unique,
            Replace,
            UniqueToken,
            KeySeparator,
            Tombstone,
            Headers,
            Partition,
            Priority,
            Fairness,
            MaxAttempts,
            TimeToLive,
            Delay,
            DeliverAt,
            ScheduleKey,
            Acks,
            Compression,
            Count,
            Rate,
        ];

    public MessageSource Source(Session session)
    {
        Check(session);
        KeySplitter keys = Keys(session);
        string[] texts = session.Get(Messages)!;
        InputFiles files = new InputFiles(session.Get(Files)!, session.Streams.Input)
        {
            Delimiter = session.Get(NulDelimited) ? (byte)0 : (byte)'\n',
            IsRaw = session.Get(Raw) || (session.Get(NulDelimited) && !session.IsGiven(TextEncoding)),
            Encoding = session.Get(TextEncoding),
        }.Check();
        bool isWhole = session.IsGiven(Files) && !session.Get(Lines);
        return (session.Get(Form), session.Get(Count)) switch
        {
            (_, var count) when texts.Length > 0 => MessageSource.Of(texts, count ?? 1, keys),
            (_, { } count) => MessageSource.Generated(count, keys),
            (InputForm.Json, _) => new JsonLines(files, session.Environment.Time),
            (InputForm.Csv or InputForm.Tsv, _) => new TableRows(files, session.Get(KeyColumn), session.Get(IdColumn))
            {
                Separator = session.Get(Separator),
                IsTsv = session.Get(Form) == InputForm.Tsv,
            },
            (null, _) when isWhole => MessageSource.WholeFiles(files, keys),

            // A tombstone with a fixed key needs no input.
            (null, _) when session.Get(Tombstone) && session.IsGiven(Key) => MessageSource.Of([string.Empty], 1, keys),
            _ => MessageSource.Lines(files, keys),
        };
    }

    /// <summary>Rejects incompatible options.</summary>
    private void Check(Session session)
    {
        session.Exclusive(Messages, Files);
        session.Exclusive(Count, Files);
        session.Exclusive(Raw, TextEncoding);
        foreach (Option option in new Option[] { Messages, Count })
        {
            session.Exclusive(option, Form);
        }

        if (session.Get(Lines) && !session.IsGiven(Files))
        {
            throw CommandFailure.Usage(
                "--lines requires --file",
                "specify a file, or omit --lines: standard input is always read line by line"
            );
        }

        bool isTable = session.Get(Form) is InputForm.Csv or InputForm.Tsv;
        if (session.IsGiven(Separator) && !isTable)
        {
            throw CommandFailure.Usage("--separator requires --input csv or tsv", "add --input, or split keys with --key-separator");
        }

        if (isTable || session.Get(Form) == InputForm.Json)
        {
            foreach (Option option in new Option[] { Lines, NulDelimited, Raw, Key, KeySeparator, Tombstone })
            {
                session.Exclusive(option, Form);
            }
        }

        if (session.IsGiven(KeyColumn) && !isTable)
        {
            throw CommandFailure.Usage(
                "--key-column requires --input csv or tsv",
                "add --input, or split keys from lines with --key-separator"
            );
        }

        if (session.IsGiven(IdColumn) && !isTable)
        {
            throw CommandFailure.Usage("--id-column requires --input csv or tsv", "add --input, or number the messages with --message-id");
        }

        Option<bool> unique = session.Get(Replace) ? Replace : Unique;
        if (session.Get(Replace) && session.IsGiven(Unique) && !session.Get(Unique))
        {
            throw CommandFailure.Usage("--replace cannot be combined with --unique false", "remove --unique");
        }

        if (session.Get(Replace) && session.IsGiven(ScheduleKey))
        {
            throw CommandFailure.Usage(
                "--replace cannot be combined with --schedule-key",
                "remove --schedule-key: the message ID selects the run"
            );
        }

        if (session.Get(unique) && !session.IsGiven(MessageId) && !session.IsGiven(IdColumn) && session.Get(Form) != InputForm.Json)
        {
            throw CommandFailure.Usage($"{unique.Name} requires a message ID", "add --message-id or --id-column");
        }

        if (session.IsGiven(UniqueToken) && !session.Get(unique))
        {
            throw CommandFailure.Usage("--unique-token requires --unique", "add --unique");
        }

        session.Exclusive(MessageId, IdColumn);
        if (session.Get(MessageId) is { } id && RecordId.Check(id, out _) is { } bad)
        {
            throw CommandFailure.Usage($"--message-id: {bad.Detail}", "for example --message-id order-4711");
        }
    }

    private KeySplitter Keys(Session session)
    {
        session.Exclusive(Key, KeySeparator);
        if (session.Get(Tombstone) && !session.IsGiven(Key) && !session.IsGiven(KeySeparator))
        {
            throw CommandFailure.Usage("a tombstone requires a key", "add --key KEY, or --key-separator TEXT to take keys from the input");
        }

        return new KeySplitter(session.Get(Key), session.Get(KeySeparator), session.Get(Tombstone));
    }

    /// <summary>Returns whether a delivery time or a delay was given.</summary>
    public bool IsDelayed(Session session, out DateTimeOffset? at, out TimeSpan after)
    {
        session.Exclusive(Delay, DeliverAt);
        foreach (Option other in session.IsGiven(Delay) || session.IsGiven(DeliverAt) ? [Acks, Compression, Rate] : (Option[])[])
        {
            session.Exclusive(session.IsGiven(Delay) ? Delay : DeliverAt, other);
        }

        if (session.IsGiven(ScheduleKey) && !session.IsGiven(Delay) && !session.IsGiven(DeliverAt))
        {
            throw CommandFailure.Usage("--schedule-key requires a delayed message", "add --delay or --deliver-at");
        }

        at = session.Get(DeliverAt) is { } time ? InstantText.Read(session, time) : null;
        after = session.Get(Delay) ?? TimeSpan.Zero;
        return at is not null || session.IsGiven(Delay);
    }

    /// <summary>Returns the template for all published messages.</summary>
    public ProducerMessage Template(Session session) =>
        new()
        {
            Partition = (int?)session.Get(Partition),
            Headers = ReadHeaders(session),
            FairnessKey = session.Get(Fairness),
            IsUnique = session.Get(Unique),
            Replace = session.Get(Replace),
            MaxAttempts = (int?)session.Get(MaxAttempts),
        };

    public ProducerOptions ForProducer(Session session, DeliveryCallback onDelivery) =>
        new()
        {
            Acks = session.Get(Acks) ?? ProducerAcks.All,
            Compression = session.Get(Compression) ?? CompressionCodec.None,
            OnDelivery = onDelivery,
            GenerateJobIds = true,
        };

    /// <exception cref="CommandFailure">One of them is not NAME=VALUE.</exception>
    public static RecordHeader[] ReadHeaders(IEnumerable<string> pairs) =>
        [
            .. pairs.Select(static pair =>
                pair.IndexOf('=') is > 0 and int equals
                    ? RecordHeader.OfText(pair[..equals], pair[(equals + 1)..])
                    : throw CommandFailure.Usage($"'{pair}' (--header) is not NAME=VALUE", "for example --header trace=abc")
            ),
        ];

    private RecordHeader[] ReadHeaders(Session session) =>
        [
            .. ReadHeaders(session.Get(Headers)!),
            .. session.Get(TimeToLive) is { } ttl
                ? [RecordHeader.OfText(RecordTtl.HeaderName, ((long)ttl.TotalMilliseconds).ToString(CultureInfo.InvariantCulture))]
                : (RecordHeader[])[],
        ];
}
