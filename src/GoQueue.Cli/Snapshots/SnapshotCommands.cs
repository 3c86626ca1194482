using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;

namespace GoQueue.Cli.Snapshots;

/// <summary><c>goqueue snapshot</c>: copies of topics in a folder, and topics made of them.</summary>
internal static class SnapshotCommands
{
    /// <summary>The default transaction timeout, after which the broker aborts the transaction of a crashed producer.</summary>
    private static readonly TimeSpan DefaultTransactionWait = TimeSpan.FromMinutes(1);

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(null, new Command("snapshot", "Back up topics into a folder, and restore them."), new CommandText(
            "A snapshot holds messages with their keys, headers, times and priorities, settings, delayed messages, schedules and the places of groups, in compressed JSON lines that any program reads. "
            + "One of everything also has schemas, tenants, quotas and access rules."));
        AddCreate(tree, group);
        AddRestore(tree, group);
    }

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string> folder = new("folder") { Description = "A new or empty folder." };
        Option<string[]> topics = OptionOf.Texts("--topic", [], "Only this topic. Repeatable. Default: all.", "TOPIC");
        Option<bool> noDelayed = OptionOf.Flag("--no-delayed", "Leave out messages that wait for their time.");
        Option<TimeSpan?> wait = OptionOf.Duration("--transaction-wait", "How long to wait for a topic's open transactions. Default 1m.");
        tree.Add(
            group,
            new Command("create", "Copy topics into a folder while they are in use.") { folder, topics, noDelayed, wait },
            new CommandText(
                "The snapshot contains every message that was committed before the command started. An open transaction hides the "
                + "messages after it, so the command waits for the transaction to end and fails if it does not. "
                + "A transaction that commits while the command runs may be included in some partitions and not in others.",
                ("goqueue snapshot create backup-monday", "everything"),
                ("goqueue snapshot create orders-before-migration --topic orders --topic orders.dlq", "two topics")),
            session => session.WithClientAsync(async client =>
            {
                string path = session.Get(folder);
                if (Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any())
                {
                    throw CommandFailure.Usage($"{path} is not empty", "name a folder that does not exist yet");
                }

                string[] wanted = session.Get(topics) ?? [];
                List<TopicDescription> found = [];
                foreach (string name in wanted.Distinct(StringComparer.Ordinal))
                {
                    found.Add(await client.Admin.DescribeTopicAsync(name, session.Cancel));
                }

                found = wanted.Length == 0 ? [.. await client.Admin.ListTopicsAsync(session.Cancel)] : found;
                Directory.CreateDirectory(path);
                SnapshotWriter writer =
                    new(client, path, session.Get(wait) ?? DefaultTransactionWait, session.Environment.Time, session.Cancel);
                SnapshotManifest made = await writer.WriteAsync(
                    found, !session.Get(noDelayed), isWhole: wanted.Length == 0, session.Notices.Say);
                session.Results.Write(ResultOf(made.Topics.Select(topic => (topic.Name, topic))));
                return ExitCode.Ok;
            }));
    }

    private static void AddRestore(CommandTree tree, Command group)
    {
        Argument<string> folder = new("folder") { Description = "The folder of a snapshot." };
        Option<string[]> topics = OptionOf.Texts("--topic", [], "Only this topic. Repeatable. Default: all.", "TOPIC");
        Option<string?> prefix = OptionOf.Text("--prefix", "Put this before the name of each topic and group, to restore beside what is there.", "TEXT");
        tree.Add(
            group,
            new Command("restore", "Make the topics of a snapshot anew, with the places of their groups.") { folder, topics, prefix },
            new CommandText(
                "Topics that exist are never touched: nothing is restored when one of them does. Messages keep their partition, order and time, and get new offsets. What a group had done out of order "
                + "comes again. Times of retention begin anew. With --prefix schedules stay out, and with --topic what belongs to no topic does. API keys are made anew.",
                ("goqueue snapshot restore backup-monday", "into an empty cluster"),
                ("goqueue snapshot restore backup-monday --topic orders --prefix old-", "to look at it beside today's")),
            session => session.WithClientAsync(async client =>
            {
                string path = session.Get(folder);
                SnapshotManifest manifest = await SnapshotManifest.ReadAsync(path, session.Cancel);
                string[] wanted = session.Get(topics) ?? [];
                if (wanted.FirstOrDefault(name => manifest.Topics.All(topic => topic.Name != name)) is { } missing)
                {
                    throw CommandFailure.Refused($"{path} has no topic {missing}", $"it has {string.Join(", ", manifest.Topics.Select(topic => topic.Name))}");
                }

                string before = session.Get(prefix) ?? string.Empty;
                SnapshotTopic[] chosen = [.. manifest.Topics.Where(topic => wanted.Length == 0 || wanted.Contains(topic.Name, StringComparer.Ordinal))];
                HashSet<string> existing = [.. (await client.Admin.ListTopicsAsync(session.Cancel)).Select(topic => topic.Name)];
                string[] taken = [.. chosen.Select(topic => before + topic.Name).Where(existing.Contains)];
                if (taken.Length > 0)
                {
                    throw CommandFailure.Refused($"{string.Join(", ", taken)} {(taken.Length == 1 ? "exists" : "exist")} already", "restore beside them with --prefix, choose others with --topic, or delete them first");
                }

                SnapshotGroup[] groups = [.. manifest.Groups.Select(group => group with { Name = before + group.Name })];
                SnapshotRestore restore = new(client, path, session.Environment.Time, session.Cancel);
                await restore.CheckAsync(chosen);
                SnapshotRegistry? registry = wanted.Length == 0 && before.Length == 0 ? manifest.Registry : null;
                await (registry?.RestoreAsync(client, session.Notices.Say, session.Cancel) ?? Task.CompletedTask);
                foreach (SnapshotTopic topic in chosen)
                {
                    await restore.RestoreAsync(topic, before + topic.Name, groups);
                    session.Notices.Say($"{before + topic.Name}: {topic.Messages.Sum()} messages");
                }

                int placed = await restore.RestoreGroupsAsync();
                await (registry?.RestoreLimitsAsync(client, session.Notices.Say, session.Cancel) ?? Task.CompletedTask);
                foreach (SnapshotTopic topic in before.Length == 0 ? chosen : [])
                {
                    await restore.RestoreSchedulesAsync(topic);
                }

                session.Notices.Say($"{placed} {(placed == 1 ? "group has its place" : "groups have their places")}");
                session.Results.Write(ResultOf(chosen.Select(topic => (before + topic.Name, topic))));
                return ExitCode.Ok;
            }));
    }

    private static CommandResult ResultOf(IEnumerable<(string Name, SnapshotTopic Topic)> topics)
    {
        ResultTable table = new ResultTable("TOPIC", "PARTITIONS", "MESSAGES", "DELAYED").AlignRight("PARTITIONS", "MESSAGES", "DELAYED");
        JsonArray documents = [];
        foreach ((string name, SnapshotTopic topic) in topics)
        {
            table.Add(name, $"{topic.Messages.Count}", $"{topic.Messages.Sum()}", $"{topic.Delayed}");
            documents.Add((JsonNode)new JsonObject { ["topic"] = name, ["partitions"] = topic.Messages.Count, ["messages"] = topic.Messages.Sum(), ["delayed"] = topic.Delayed, ["schedules"] = topic.Schedules });
        }

        return new CommandResult(new JsonObject { ["topics"] = documents }, table);
    }
}
