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

/// <summary><c>goqueue topic delete</c>, <c>deleted</c> and <c>restore</c>.</summary>
internal static class DeletedTopicCommands
{
    public static void AddTo(CommandTree tree, Command group)
    {
        AddDelete(tree, group);
        AddDeleted(tree, group);
        AddRestore(tree, group);
    }

    private static void AddDelete(CommandTree tree, Command group)
    {
        Argument<string> name = tree.ExistingTopic();
        Option<bool> ifExists = OptionOf.Flag("--if-exists", "Succeed if the topic does not exist.");
        Option<bool> now = OptionOf.Flag(
            "--now",
            "Delete permanently and free the disk space immediately. If no live topic has this name, purge the deleted topics that had "
                + "it."
        );
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show what would be deleted without deleting it.");
        Option<long?> expected = OptionOf.Whole(
            "--expected-version",
            [],
            "Fail unless the topic still has this version, as shown by --dry-run and describe.",
            "VERSION",
            0,
            long.MaxValue
        );
        tree.Add(
            group,
            new Command("delete", "Delete a topic with all its messages.") { name, ifExists, now, dryRun, expected },
            new CommandText(
                "A deleted topic can be restored for the period set by topics.deleted-retention (default: one day). Its name can be reused "
                    + "immediately.",
                ("goqueue topic delete orders", "delete a topic; `goqueue topic restore orders` restores it"),
                ("goqueue topic delete orders --now", "delete permanently, to free disk space or erase data")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string topic = session.Get(name);
                    try
                    {
                        if (session.Get(dryRun))
                        {
                            TopicDeletion plan = await client.Admin.PlanTopicDeletionAsync(topic, session.Cancel);
                            session.Results.Write(
                                new CommandResult(
                                    JsonNode.Parse(MessageJson.ToText(plan))!,
                                    new ResultTable("TOPIC", "VERSION", "PARTITIONS", "MESSAGES", "GROUPS")
                                        .AlignRight("VERSION", "PARTITIONS", "MESSAGES", "GROUPS")
                                        .Add(
                                            plan.Name,
                                            Text(plan.Version),
                                            Text(plan.Partitions),
                                            plan.HasMessages ? Text(plan.Messages) : "unknown",
                                            Text(plan.Groups)
                                        )
                                )
                            );
                            session.Notices.Info(
                                $"nothing was deleted; use --expected-version {plan.Version} to delete the topic only if it is unchanged"
                            );
                            return ExitCode.Ok;
                        }

                        if (session.Get(expected) is { } version)
                        {
                            await client.Admin.DeleteTopicAsync(
                                new TopicDeletion { Name = topic, Version = version },
                                session.Get(now),
                                session.Cancel
                            );
                            session.Notices.Info($"topic {topic} deleted{(session.Get(now) ? " permanently" : string.Empty)}");
                            return ExitCode.Ok;
                        }

                        if (session.Get(now))
                        {
                            await client.Admin.EraseTopicAsync(topic, session.Cancel);
                            session.Notices.Info($"topic {topic} deleted permanently");
                            return ExitCode.Ok;
                        }

                        await client.Admin.DeleteTopicAsync(topic, session.Cancel);
                        session.Notices.Info($"topic {topic} deleted");
                    }
                    catch (GoQueueException e) when (e.Code == ErrorCode.UnknownTopic && session.Get(ifExists))
                    {
                        session.Notices.Info($"topic {topic} does not exist");
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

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
                        throw CommandFailure.Refused(e.Detail, "list the restorable topics with `goqueue topic deleted`", e);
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
