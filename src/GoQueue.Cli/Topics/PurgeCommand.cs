using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Texts;
using GoQueue.Client;
using GoQueue.Contracts.Json;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Topics;

/// <summary><c>goqueue topic purge</c> and <c>goqueue group purge</c>.</summary>
internal static class PurgeCommand
{
    public static void AddForTopic(CommandTree tree, Command parent) =>
        Add(
            tree,
            parent,
            new Command("purge", "Permanently delete all messages of a topic, including leased and delayed messages."),
            null,
            new CommandText(
                "The topic keeps its settings, groups and recurring schedules.",
                ("goqueue topic purge orders --dry-run", "count the messages that would be deleted"),
                ("goqueue topic purge orders", "empty the topic")
            )
        );

    public static void AddForGroup(CommandTree tree, Command parent, Argument<string> group) =>
        Add(
            tree,
            parent,
            new Command("purge", "Discard a group's backlog in a topic, including leased and delayed messages.") { group },
            group,
            new CommandText(
                "Other groups still receive the messages. Consumers can keep running. An offset reset undoes the purge.",
                ("goqueue group purge billing orders --dry-run", "count the messages that would be discarded"),
                ("goqueue group purge billing orders", "discard the backlog")
            )
        );

    private static void Add(CommandTree tree, Command parent, Command command, Argument<string>? group, CommandText text)
    {
        Argument<string> topic = tree.ExistingTopic();
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Count the messages without purging them.");
        Option<string?> file = OptionOf.Text(
            "--file",
            "Apply a plan written by --dry-run -o json, which keeps later messages; - for standard input.",
            "PATH"
        );
        command.Add(topic);
        command.Add(dryRun);
        command.Add(file);
        tree.Add(parent, command, text, session => session.WithClientAsync(async client =>
            {
                GroupsPurgeRequest target = new() { Group = group is null ? string.Empty : session.Get(group), Topic = session.Get(topic) };
                PartitionPurge[]? plan = session.Get(file) is { } path ? await ReadPlanAsync(session, path, target) : null;
                bool isDryRun = session.Get(dryRun);
                IReadOnlyList<PartitionPurge> purged = group is null
                    ? await client.Admin.PurgeTopicAsync(target.Topic, isDryRun, plan, session.Cancel)
                    : await client.Groups.PurgeAsync(target.Group, target.Topic, isDryRun, plan, session.Cancel);
                session.Results.Write(ToResult(target, purged));
                string counts =
                    $"{purged.Sum(static one => one.Messages)} messages and {purged.Sum(static one => one.DelayedMessages)} delayed messages";
                session.Notices.Info(isDryRun ? $"dry run: {counts} would be purged" : $"{counts} purged");
                return ExitCode.Ok;
            }));
    }

    /// <summary>The document is the request that applies the plan. It names its target, so that it cannot purge another one.</summary>
    private static CommandResult ToResult(GroupsPurgeRequest target, IReadOnlyList<PartitionPurge> purged)
    {
        GroupsPurgeRequest plan = new(target)
        {
            Planned =
            {
                purged.Select(static one => new PurgedPartition
                {
                    Partition = one.Partition,
                    BeforeOffset = one.BeforeOffset,
                    Messages = one.Messages,
                    DelayedMessages = one.DelayedMessages,
                }),
            },
        };
        JsonObject document = JsonNode.Parse(MessageJson.ToText(plan))!.AsObject();
        document.Remove("dryRun");
        return new ResultList<PartitionPurge>(purged)
            .NumberColumn("PARTITION", static one => one.Partition)
            .NumberColumn("BEFORE-OFFSET", static one => one.BeforeOffset)
            .NumberColumn("MESSAGES", static one => one.Messages)
            .NumberColumn("DELAYED", static one => one.DelayedMessages)
            .ToResult(document);
    }

    private static async Task<PartitionPurge[]> ReadPlanAsync(Session session, string path, GroupsPurgeRequest target)
    {
        const string Hint = "create one by running the same command with --dry-run -o json > plan.json";
        try
        {
            GroupsPurgeRequest plan = MessageJson.Read<GroupsPurgeRequest>(
                await InputFiles.ReadTextAsync(path, session.Streams.Input, session.Cancel)
            );
            return plan.Group == target.Group && plan.Topic == target.Topic && plan.Planned.Count > 0
                ?
                [
                    .. plan.Planned.Select(static one => new PartitionPurge(
                        one.Partition,
                        one.BeforeOffset,
                        one.Messages,
                        one.DelayedMessages
                    )),
                ]
                : throw CommandFailure.Usage($"{path} is empty, or is the plan for a different topic or group", Hint);
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw CommandFailure.Usage($"{path} is not a valid plan: {invalid.Message}", Hint);
        }
    }
}
