using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;

namespace GoQueue.Cli.Snapshots;

/// <summary><c>goqueue snapshot</c>: backs up topics to a directory and restores them.</summary>
internal static class SnapshotCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("snapshot", "Save topics to a directory, and restore them."),
            new CommandText(
                "A snapshot contains topics with their messages, delayed messages, schedules and consumer groups. A full snapshot also "
                    + "contains schemas, tenants, quotas, ACLs and cluster-wide settings. If the nodes have an object store or a shared "
                    + "directory, prefer `goqueue backup`."
            )
        );
        new BackupCommand().AddTo(tree, group);
        new RestoreCommand().AddTo(tree, group);
    }

    public static CommandResult ResultOf(IEnumerable<(string Name, SnapshotTopic Topic)> topics)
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
