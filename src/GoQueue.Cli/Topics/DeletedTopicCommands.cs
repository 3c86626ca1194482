using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.Json;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Topics;

/// <summary><c>goqueue topic deleted</c> and <c>restore</c>.</summary>
internal static class DeletedTopicCommands
{
    public static void AddTo(CommandTree tree, Command group)
    {
        DeleteTopicCommand.Add(tree, group);
        AddDeleted(tree, group);
        AddRestore(tree, group);
    }

    private static void AddDeleted(CommandTree tree, Command group) =>
        tree.Add(group, new Command("deleted", "List the deleted topics that can be restored."), CommandText.None, session =>
            session.WithClientAsync(async client =>
            {
                session.Results.Write(
                    new ResultList<DeletedTopicDescription>(await client.Admin.ListDeletedTopicsAsync(session.Cancel))
                        .Column("NAME", static topic => topic.Name)
                        .NumberColumn("PARTITIONS", static topic => topic.Partitions)
                        .Column("DELETED", static topic => InstantText.Format(topic.Deleted.ToUnixTimeMilliseconds()))
                        .Column("RESTORABLE-UNTIL", static topic => InstantText.Format(topic.KeptUntil.ToUnixTimeMilliseconds()))
                        .Column("ID", static topic => topic.Id)
                        .ToResult(static topic => new JsonObject
                        {
                            ["name"] = topic.Name,
                            ["id"] = topic.Id,
                            ["partitions"] = topic.Partitions,
                            ["deletedMs"] = topic.Deleted.ToUnixTimeMilliseconds(),
                            ["keptUntilMs"] = topic.KeptUntil.ToUnixTimeMilliseconds(),
                        })
                );
                return ExitCode.Ok;
            })
        );

    private static void AddRestore(CommandTree tree, Command group)
    {
        Argument<string> name = new("topic") { Description = "Name of the deleted topic." };
        Option<string?> newName = OptionOf.Text(
            "--as",
            "Restore under this name, for example because the original name is in use.",
            "NAME"
        );
        Option<string?> id = OptionOf.Text(
            "--id",
            "Topic ID, if several deleted topics had this name (see `goqueue topic deleted`). Default: the most recently deleted.",
            "ID"
        );
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show what would be restored without restoring it.");
        tree.Add(
            group,
            new Command("restore", "Restore a deleted topic.") { name, newName, id, dryRun },
            new CommandText(
                "The topic is restored with its messages, settings, committed offsets and delayed messages. The time for which it was "
                    + "deleted does not count towards retention.",
                ("goqueue topic restore orders", "restore the most recently deleted topic with this name"),
                ("goqueue topic restore orders --as orders-old", "restore it next to a new topic named orders")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    TopicDescription topic;
                    try
                    {
                        topic = await client.Admin.RestoreTopicAsync(
                            session.Get(name),
                            session.Get(newName),
                            session.Get(id),
                            session.Get(dryRun),
                            session.Cancel
                        );
                    }
                    catch (GoQueueException e) when (e.Code == ErrorCode.TopicAlreadyExists)
                    {
                        throw CommandFailure.Refused(e.Detail, $"goqueue topic restore {session.Get(name)} --as NAME", e);
                    }
                    catch (GoQueueException e) when (e.Code == ErrorCode.UnknownTopic)
                    {
                        throw CommandFailure.Refused(
                            e.Detail,
                            "list the restorable topics with `goqueue topic deleted`, or use `goqueue backup restore --topic`",
                            e
                        );
                    }

                    TopicCommands.Report(
                        session,
                        topic,
                        $"topic {session.Get(name)} {(session.Get(dryRun) ? "would be" : "was")} "
                            + $"restored{(topic.Name == session.Get(name) ? string.Empty : $" as {topic.Name}")} with "
                            + $"{TopicCommands.Count(topic.Partitions.Count, "partition")}"
                    );
                    return ExitCode.Ok;
                })
        );
    }
}
