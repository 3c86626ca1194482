using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Texts;
using GoQueue.Client;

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
            "File with Kafka client settings, one key=value per line: security.protocol, sasl.mechanisms, sasl.username, sasl.password, "
                + "ssl.ca.location.",
            "FILE"
        );
        Option<string?> name = OptionOf.Text(
            "--source",
            "Name under which the import progress of this Kafka cluster is stored. Default: its cluster ID.",
            "NAME"
        );
        Option<bool> follow = OptionOf.Flag(
            "--follow",
            "Keep copying new messages until Ctrl-C, so that you can migrate consumers and producers gradually."
        );
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show what would be copied without copying it.");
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
            },
            new CommandText(
                "Each message is copied exactly once to the partition with the same number. If the import stops or fails, run it again to "
                    + "resume. Committed offsets are translated, so each group resumes at the copy of its next message. Missing topics are "
                    + "created with their Kafka settings. See docs/kafka.md for the migration procedure.",
                ("goqueue import kafka old:9092 --dry-run", "list the topics that would be copied"),
                ("goqueue import kafka old:9092 --topics 'orders*' --follow", "keep the copy up to date until all clients have migrated")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    Dictionary<string, string> config = session.Get(settings) is { } path
                        ? KafkaSource.ReadSettings(await InputFiles.ReadTextAsync(path, session.Streams.Input, session.Cancel), path)
                        : [];
                    using KafkaSource source = new(session.Get(servers), config, session.Notices.Detail);
                    try
                    {
                        IReadOnlyList<(string Name, int Partitions)> wanted = source.Topics(Names(session.Get(topics)));
                        if (wanted.Count == 0)
                        {
                            throw CommandFailure.Refused(
                                $"no matching topics on {session.Get(servers)}",
                                "list its topics with --dry-run and without --topics"
                            );
                        }

                        Import import = new(
                            session,
                            client,
                            source,
                            session.Get(name) ?? await source.IdentifyAsync(),
                            wanted,
                            session.Get(groups) is "none" ? [] : Names(session.Get(groups))
                        );
                        await import.RunAsync(session.Get(follow), session.Get(dryRun));
                        return session.Interruption.Happened && !session.Get(follow) ? ExitCode.Interrupted : ExitCode.Ok;
                    }
                    catch (KafkaException failure)
                    {
                        throw CommandFailure.Refused(
                            $"error from the Kafka cluster at {session.Get(servers)}: {failure.Error.Reason}",
                            "check the address and the credentials in --kafka-config (--verbose shows details), then run the import again to "
                                + "resume",
                            failure
                        );
                    }
                })
        );
    }

    private static string[] Names(string? list) =>
        list?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } names
            ? names
            : [Everything];
}
