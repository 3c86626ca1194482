using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;

namespace GoQueue.Cli.Snapshots;

/// <summary><c>goqueue snapshot</c>: backs up topics to a directory and restores them.</summary>
internal static class SnapshotCommands
{
    /// <summary>The default transaction timeout, after which the broker aborts the transaction of a crashed producer.</summary>
    private static readonly TimeSpan DefaultTransactionWait = TimeSpan.FromMinutes(1);

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("snapshot", "Back up topics to a directory, and restore them."),
            new CommandText(
                "A snapshot contains messages (with keys, headers, timestamps and priorities), topic settings, delayed messages, schedules and "
                    + "committed offsets, stored as compressed JSON lines. A full snapshot also contains schemas, tenants, quotas and ACLs."
            )
        );
        AddCreate(tree, group);
        AddRestore(tree, group);
    }

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string> folder = new("folder") { Description = "A new or empty directory." };
        Option<string[]> topics = OptionOf.Texts("--topic", [], "Back up only this topic. Default: all topics.", "TOPIC");
        Option<bool> noDelayed = OptionOf.Flag("--no-delayed", "Exclude pending delayed messages.");
        Option<TimeSpan?> wait = OptionOf.Duration("--transaction-wait", "How long to wait for a topic's open transactions. Default: 1m.");
        tree.Add(
            group,
            new Command("create", "Back up topics to a directory while they are in use.") { folder, topics, noDelayed, wait },
            new CommandText(
                "The snapshot contains every message that was committed before the command started. An open transaction hides the "
                    + "messages after it, so the command waits for the transaction to end and fails if it does not. "
                    + "A transaction that commits while the command runs may be included in some partitions and not in others.",
                ("goqueue snapshot create backup-monday", "back up everything"),
                ("goqueue snapshot create orders-before-migration --topic orders --topic orders.dlq", "back up two topics")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string path = session.Get(folder);
                    if (Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any())
                    {
                        throw CommandFailure.Usage($"{path} is not empty", "specify a new or empty directory");
                    }

                    string[] wanted = session.Get(topics) ?? [];
                    List<TopicDescription> found = [];
                    foreach (string name in wanted.Distinct(StringComparer.Ordinal))
                    {
                        found.Add(await client.Admin.DescribeTopicAsync(name, session.Cancel));
                    }

                    found = wanted.Length == 0 ? [.. await client.Admin.ListTopicsAsync(session.Cancel)] : found;
                    Directory.CreateDirectory(path);
                    SnapshotWriter writer = new(
                        client,
                        path,
                        session.Get(wait) ?? DefaultTransactionWait,
                        session.Environment.Time,
                        session.Cancel
                    );
                    SnapshotManifest made = await writer.WriteAsync(
                        found,
                        !session.Get(noDelayed),
                        isWhole: wanted.Length == 0,
                        session.Notices.Info
                    );
                    session.Results.Write(ResultOf(made.Topics.Select(topic => (topic.Name, topic))));
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddRestore(CommandTree tree, Command group)
    {
        Argument<string> folder = new("folder") { Description = "Snapshot directory." };
        Option<string[]> topics = OptionOf.Texts("--topic", [], "Restore only this topic. Default: all topics.", "TOPIC");
        Option<string?> prefix = OptionOf.Text(
            "--prefix",
            "Prefix for the restored topic and group names, to restore alongside existing ones.",
            "TEXT"
        );
        tree.Add(
            group,
            new Command("restore", "Re-create the topics of a snapshot and the committed offsets of their groups.")
            {
                folder,
                topics,
                prefix,
            },
            new CommandText(
                "Existing topics are never modified: if any target topic exists, nothing is restored. Messages keep their partition, order "
                    + "and timestamp, but get new offsets. Messages that a group acknowledged out of order are redelivered. Retention periods "
                    + "restart. With --prefix, schedules are not restored. With --topic, schemas, tenants, quotas and ACLs are not restored. "
                    + "API keys must be re-created.",
                ("goqueue snapshot restore backup-monday", "restore into an empty cluster"),
                ("goqueue snapshot restore backup-monday --topic orders --prefix old-", "restore one topic alongside the current one")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string path = session.Get(folder);
                    SnapshotManifest manifest = await SnapshotManifest.ReadAsync(path, session.Cancel);
                    string[] wanted = session.Get(topics) ?? [];
                    if (wanted.FirstOrDefault(name => manifest.Topics.All(topic => topic.Name != name)) is { } missing)
                    {
                        throw CommandFailure.Refused(
                            $"{path} does not contain topic {missing}",
                            $"it contains {string.Join(", ", manifest.Topics.Select(topic => topic.Name))}"
                        );
                    }

                    string before = session.Get(prefix) ?? string.Empty;
                    SnapshotTopic[] chosen =
                    [
                        .. manifest.Topics.Where(topic => wanted.Length == 0 || wanted.Contains(topic.Name, StringComparer.Ordinal)),
                    ];
                    HashSet<string> existing = [.. (await client.Admin.ListTopicsAsync(session.Cancel)).Select(topic => topic.Name)];
                    string[] taken = [.. chosen.Select(topic => before + topic.Name).Where(existing.Contains)];
                    if (taken.Length > 0)
                    {
                        throw CommandFailure.Refused(
                            $"{string.Join(", ", taken)} already {(taken.Length == 1 ? "exists" : "exist")}",
                            "restore under other names with --prefix, select other topics with --topic, or delete the existing topics first"
                        );
                    }

                    SnapshotGroup[] groups = [.. manifest.Groups.Select(group => group with { Name = before + group.Name })];
                    SnapshotRestore restore = new(client, path, session.Environment.Time, session.Cancel);
                    await restore.CheckAsync(chosen);
                    SnapshotRegistry? registry = wanted.Length == 0 && before.Length == 0 ? manifest.Registry : null;
                    await (registry?.RestoreAsync(client, session.Notices.Info, session.Cancel) ?? Task.CompletedTask);
                    foreach (SnapshotTopic topic in chosen)
                    {
                        await restore.RestoreAsync(topic, before + topic.Name, groups);
                        session.Notices.Info($"{before + topic.Name}: {topic.Messages.Sum()} messages");
                    }

                    int placed = await restore.RestoreGroupsAsync();
                    await (registry?.RestoreLimitsAsync(client, session.Notices.Info, session.Cancel) ?? Task.CompletedTask);
                    foreach (SnapshotTopic topic in before.Length == 0 ? chosen : [])
                    {
                        await restore.RestoreSchedulesAsync(topic);
                    }

                    foreach (SnapshotTopic topic in chosen)
                    {
                        await restore.RestoreValidationAsync(topic, before + topic.Name);
                    }

                    session.Notices.Info($"{placed} {(placed == 1 ? "group restored" : "groups restored")}");
                    session.Results.Write(ResultOf(chosen.Select(topic => (before + topic.Name, topic))));
                    return ExitCode.Ok;
                })
        );
    }

    private static CommandResult ResultOf(IEnumerable<(string Name, SnapshotTopic Topic)> topics)
    {
        ResultTable table = new ResultTable("TOPIC", "PARTITIONS", "MESSAGES", "DELAYED").AlignRight("PARTITIONS", "MESSAGES", "DELAYED");
        JsonArray documents = [];
        foreach ((string name, SnapshotTopic topic) in topics)
        {
            table.Add(name, $"{topic.Messages.Count}", $"{topic.Messages.Sum()}", $"{topic.Delayed}");
            documents.Add(
                (JsonNode)
                    new JsonObject
                    {
                        ["topic"] = name,
                        ["partitions"] = topic.Messages.Count,
                        ["messages"] = topic.Messages.Sum(),
                        ["delayed"] = topic.Delayed,
                        ["schedules"] = topic.Schedules,
                    }
            );
        }

        return new CommandResult(new JsonObject { ["topics"] = documents }, table);
    }
}
