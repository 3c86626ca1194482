using System.CommandLine;
using System.Globalization;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Topics;

/// <summary><c>goqueue topic</c>.</summary>
internal static class TopicCommands
{
    private const int MaxPartitions = 10_000;

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("topic", "Create, list, describe, alter, delete and restore topics."),
            CommandText.None
        );
        if (tree.Includes("create"))
        {
            AddCreate(tree, group);
        }

        AddList(tree, group);
        TopicStatsCommand.AddTo(tree, group);
        AddDescribe(tree, group);
        if (tree.Includes("alter"))
        {
            AddAlter(tree, group);
        }

        AddPartitions(tree, group);
        DeleteMessagesCommand.AddTo(tree, group);
        PurgeCommand.AddForTopic(tree, group);
        DeletedTopicCommands.AddTo(tree, group);
    }

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string> name = new("topic") { Description = "Topic name: 1 to 249 characters from A-Z a-z 0-9 . _ -" };
        Option<long?> partitions = OptionOf.Whole(
            "--partitions",
            [],
            "Number of partitions, 1 to 10000. Default: the server's setting, usually 3.",
            "COUNT",
            1,
            MaxPartitions
        );
        Option<bool> ifNotExists = OptionOf.Flag("--if-not-exists", "Succeed if the topic already exists. Its settings are not changed.");
        TopicSettingOptions settings = new();
        Command command = new("create", "Create a topic.") { name, partitions, ifNotExists };
        settings.AddTo(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue topic create orders", "use the default settings"),
                ("goqueue topic create orders --partitions 12 --retention 30d --max-message-bytes 4MiB", "use custom settings"),
                (
                    "goqueue topic create payments --replication-factor 3 --min-in-sync-replicas 2",
                    "use three replicas and require at least two in sync for acks=all"
                ),
                (
                    "goqueue topic create jobs --max-attempts 5 --visibility 5m --retry-backoff 10s",
                    "configure retries for slow jobs that can fail"
                ),
                ("goqueue topic create prices --cleanup-policy compact --config segmentMs=3600000", "keep the latest value of each key")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string topic = session.Get(name);
                    TopicConfiguration configuration = settings.Read(session);
                    try
                    {
                        TopicDescription created = await client.Admin.CreateTopicAsync(
                            topic,
                            (int)(session.Get(partitions) ?? 0),
                            configuration,
                            session.Cancel
                        );
                        Report(session, created, $"topic {topic} created with {Count(created.Partitions.Count, "partition")}");
                        ReportDurations(session, configuration, created);
                    }
                    catch (GoQueueException e) when (e.Code == ErrorCode.TopicAlreadyExists)
                    {
                        // Names that differ only in case collide, too: --if-not-exists does not help there, as the topic of this name does not
                        // exist.
                        IReadOnlyList<TopicDescription> all = await client.Admin.ListTopicsAsync(session.Cancel);
                        if (
                            all.FirstOrDefault(other =>
                                other.Name != topic && string.Equals(other.Name, topic, StringComparison.OrdinalIgnoreCase)
                            ) is
                            { } other
                        )
                        {
                            throw CommandFailure.Refused(e.Detail, $"use {other.Name}, or choose a name that differs in more than case", e);
                        }

                        if (!session.Get(ifNotExists))
                        {
                            throw;
                        }

                        Report(session, await client.Admin.DescribeTopicAsync(topic, session.Cancel), $"topic {topic} already exists");
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static void AddList(CommandTree tree, Command group)
    {
        Option<string?> search = OptionOf.Text("--search", "Show only topics whose name contains this text.", "TEXT");
        tree.Add(
            group,
            new Command("list", "List the topics.") { search },
            new CommandText(string.Empty, ("goqueue topic list -o json | jq -r '.[].name'", "print only the names")),
            session =>
                session.WithClientAsync(async client =>
                {
                    IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(
                        session.Get(search) ?? string.Empty,
                        session.Cancel
                    );
                    session.Results.Write(TopicResult.OfMany(topics));
                    if (
                        topics.Count == 0
                        && await client.Admin.ListTopicPageAsync(new() { PageSize = 1 }, session.Cancel) is { HasNotice: true } page
                    )
                    {
                        session.Notices.Info($"there are no topics yet: {page.Notice}");
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static void AddDescribe(CommandTree tree, Command group)
    {
        Argument<string> name = tree.ExistingTopic();
        tree.Add(
            group,
            new Command("describe", "Show the settings and the partitions of a topic.") { name },
            new CommandText("The DEFAULT column shows the current default for each setting that differs from it."),
            session =>
                session.WithClientAsync(async client =>
                {
                    session.Results.Write(TopicResult.OfOne(await client.Admin.DescribeTopicAsync(session.Get(name), session.Cancel)));
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddAlter(CommandTree tree, Command group)
    {
        Argument<string> name = tree.ExistingTopic();
        Option<long?> expected = OptionOf.Whole(
            "--expected-version",
            [],
            "Fail unless the topic still has this version (see describe).",
            "VERSION",
            0,
            long.MaxValue
        );
        TopicSettingOptions settings = new();
        Command command = new("alter", "Change the settings of a topic online. Omitted settings are unchanged.") { name, expected };
        settings.AddTo(command);
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                (
                    "goqueue topic alter orders --retention 14d --retention-bytes 10GiB",
                    "retain messages for 14 days, up to 10 GiB per partition"
                ),
                ("goqueue topic alter orders --retention 1d --dry-run", "preview the change")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    TopicConfiguration changes = settings.Read(session);
                    if (changes == new TopicConfiguration())
                    {
                        throw CommandFailure.Usage("nothing to change", "specify at least one setting, for example --retention 14d");
                    }

                    plans.Exclude(session, expected);
                    AlterTopicRequest choice = plans.ApplyTo(session, new AlterTopicRequest());
                    if (choice.DryRun)
                    {
                        PlanOptions.Show(
                            session,
                            new AlterTopicResponse
                            {
                                Plan = await client.Admin.PlanTopicAlterationAsync(session.Get(name), changes, session.Cancel),
                            }
                        );
                        return ExitCode.Ok;
                    }

                    TopicDescription altered = await (
                        choice.Plan.Length > 0
                            ? client.Admin.AlterTopicAsync(new Plan { Id = choice.Plan }, session.Get(name), changes, session.Cancel)
                            : client.Admin.AlterTopicAsync(session.Get(name), changes, session.Get(expected), session.Cancel)
                    );
                    Report(session, altered, $"topic {altered.Name} updated to version {altered.Version}");
                    ReportDurations(session, changes, altered);
                    if (changes.ReplicationFactor is not null)
                    {
                        session.Notices.Info(
                            "replicas are reassigned as far as nodes are available (see `goqueue cluster reassign status`); "
                                + "a default min-in-sync-replicas follows the factor"
                        );
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static void AddPartitions(CommandTree tree, Command group)
    {
        Argument<string> name = tree.ExistingTopic();
        Option<long?> total = OptionOf.Whole("--total", [], "Total number of partitions after the change.", "COUNT", 1, MaxPartitions);
        total.Required = true;
        Option<long?> expected = OptionOf.Whole(
            "--expected-version",
            [],
            "Fail unless the topic still has this version (see describe).",
            "VERSION",
            0,
            long.MaxValue
        );
        Command command = new("add-partitions", "Add partitions to a topic online.") { name, total, expected };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                "The widest key hash ranges are split in half, and new messages for one half go to a new partition. With another "
                    + "partitioner, keys of any partition can move instead. Existing messages stay in their partitions.",
                ("goqueue topic add-partitions orders --total 12 --dry-run", "preview the new partitions and the share of keys that move"),
                ("goqueue topic add-partitions orders --total 12", "increase the total to 12 partitions")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    plans.Exclude(session, expected);
                    (string topic, int wanted) = (session.Get(name), (int)session.Get(total)!.Value);
                    AddPartitionsRequest choice = plans.ApplyTo(session, new AddPartitionsRequest());
                    if (choice.DryRun)
                    {
                        PlanOptions.Show(
                            session,
                            new AddPartitionsResponse { Plan = await client.Admin.PlanPartitionsAsync(topic, wanted, session.Cancel) }
                        );
                        return ExitCode.Ok;
                    }

                    TopicDescription altered = await (
                        choice.Plan.Length > 0
                            ? client.Admin.AddPartitionsAsync(new Plan { Id = choice.Plan }, topic, wanted, session.Cancel)
                            : client.Admin.AddPartitionsAsync(topic, wanted, session.Get(expected), session.Cancel)
                    );
                    Report(session, altered, $"topic {altered.Name} now has {Count(altered.Partitions.Count, "partition")}");
                    return ExitCode.Ok;
                })
        );
    }

    // Prints a notice and, for JSON or YAML output, the topic.
    internal static void Report(Session session, TopicDescription topic, string sentence)
    {
        session.Notices.Info(sentence);
        if (session.Format != OutputFormat.Table)
        {
            session.Results.Write(TopicResult.OfOne(topic));
        }
    }

    /// <summary>Prints the value that the server stored for each duration in <paramref name="requested"/>.</summary>
    internal static void ReportDurations(Session session, TopicConfiguration requested, TopicDescription topic)
    {
        foreach (TopicSetting setting in TopicSettingTable.All)
        {
            if (setting.GetDuration(requested) is not null && setting.GetDuration(topic.Configuration) is { } stored)
            {
                session.Notices.Info($"{setting.Name} set to {DurationWords.Format(stored)}");
            }
        }
    }

    internal static string Count(int count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {noun}{(count == 1 ? string.Empty : "s")}");
}
