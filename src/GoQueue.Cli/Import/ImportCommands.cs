using System.CommandLine;
using System.Text;
using Confluent.Kafka;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Produce;
using GoQueue.Cli.Texts;
using GoQueue.Core.Records;

namespace GoQueue.Cli.Import;

/// <summary><c>goqueue import kafka</c>: migrates topics and groups from a Kafka cluster.</summary>
internal static class ImportCommands
{
    private const string Everything = "*";

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("import", "Import topics and consumer groups from another system."),
            CommandText.None
        );
        Argument<string> servers = new("servers")
        {
            Description = "Bootstrap servers of the Kafka cluster, as a comma-separated list of HOST:PORT.",
        };
        Option<string?> topics = OptionOf.Text(
            "--topics",
            "Comma-separated topics to import; * is a wildcard. Default: all except Kafka's internal topics.",
            "NAMES"
        );
        Option<string?> groups = OptionOf.Text(
            "--groups",
            "Comma-separated groups to import; * is a wildcard, and none imports no groups. Default: all.",
            "NAMES"
        );
        Option<string?> settings = OptionOf.Text(
            "--kafka-config",
            "Properties file of a Java or librdkafka client, with the credentials and certificates for the Kafka cluster.",
            "FILE"
        );
        Option<string?> name = OptionOf.Text(
            "--source",
            "Name under which the import progress of this Kafka cluster is stored. Default: its cluster ID.",
            "NAME"
        );
        Option<bool> follow = OptionOf.Flag(
            "--follow",
            "Keep copying new messages, partitions and topics until Ctrl-C, and then compare the two clusters."
        );
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show the topics, settings, sizes and groups without copying them.");
        Option<long?> rate = OptionOf.Size("--rate", "Maximum uncompressed bytes per second to read from Kafka. Default: unlimited.");
        Option<CompressionCodec?> compression = OptionOf.Choice(
            "--compression",
            [],
            "Compression codec of the copies. Default: gzip, which every Kafka client can read.",
            ProduceOptions.CompressionWords
        );
        Option<bool> keepSettings = OptionOf.Flag(
            "--keep-target-settings",
            "Accept the settings of existing topics, even if they retain less than in Kafka or Kafka's configs are unreadable."
        );
        Option<bool> skipDeleted = OptionOf.Flag("--skip-deleted", "Continue if Kafka has deleted messages before they were copied.");
        Option<bool> allowOthers = OptionOf.Flag(
            "--allow-other-messages",
            "Let the comparison pass if a topic also has messages that are not from this Kafka cluster."
        );
        tree.Add(
            group,
            new Command("kafka", "Copy Kafka topics, including keys, headers and timestamps, and consumer group offsets.")
            {
                servers,
                topics,
                groups,
                settings,
                name,
                follow,
                dryRun,
                rate,
                compression,
                keepSettings,
                skipDeleted,
                allowOthers,
            },
            new CommandText(
                "Each message is copied exactly once to the partition with the same number. If the import stops or fails, run it again to "
                    + "resume. Committed offsets are translated, so each group resumes at the copy of its next message. Missing topics are "
                    + "created with their Kafka settings. A final comparison of counts and checksums sets the exit code: 0 if every "
                    + "partition is equal, and 4 otherwise. See docs/operate/kafka-migration.md for the migration procedure.",
                ("goqueue import kafka old:9092 --dry-run", "list the topics that would be copied"),
                ("goqueue import kafka old:9092 --topics 'orders*' --follow", "keep the copy up to date until the cutover")
            ),
            session => session.WithClientAsync(session.Get(compression) ?? CompressionCodec.Gzip, async client =>
                {
                    Dictionary<string, string> config = session.Get(settings) is { } path
                        ? ClientProperties.Read(await ReadAsync(session, path), path, session.Notices.Info)
                        : [];
                    using KafkaSource source = new(session.Get(servers), config, session.Notices.Detail);
                    try
                    {
                        ImportOptions options = new()
                        {
                            Topics = Names(session.Get(topics)),
                            Groups = session.Get(groups) is "none" ? [] : Names(session.Get(groups)),
                            Follows = session.Get(follow),
                            BytesPerSecond = session.Get(rate),
                            KeepsTargetSettings = session.Get(keepSettings),
                            SkipsDeleted = session.Get(skipDeleted),
                            AllowsOtherMessages = session.Get(allowOthers),
                        };
                        using CopyJournal journal = new(client, session.Get(name) ?? await source.IdentifyAsync());
                        Import import = new(session, client, source, journal, options);
                        return await (session.Get(dryRun) ? import.PreviewAsync() : import.RunAsync());
                    }
                    catch (KafkaException failure)
                    {
                        throw CommandFailure.Refused(
                            $"error from the Kafka cluster at {session.Get(servers)}: {failure.Error.Reason}"
                                + (source.LoginError is null ? null : $" ({source.LoginError})"),
                            "check the address and the credentials in --kafka-config (--verbose shows details), then run the import again to "
                                + "resume",
                            failure
                        );
                    }
                })
        );
    }

    private static async Task<string> ReadAsync(Session session, string path)
    {
        try
        {
            return Encoding.UTF8.GetString((await InputFiles.ReadTextAsync(path, session.Streams.Input, session.Cancel)).Span);
        }
        catch (CommandFailure) when (File.Exists(path))
        {
            return await File.ReadAllTextAsync(path, Encoding.Latin1, session.Cancel); // the encoding in which Java reads properties
        }
    }

    private static string[] Names(string? list) =>
        list?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } names
            ? names
            : [Everything];
}
