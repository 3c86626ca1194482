using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Topics;
using GoQueue.Client;

namespace GoQueue.Cli.Groups;

/// <summary><c>goqueue group create</c> and <c>goqueue group alter</c>.</summary>
internal static class GroupDeclarationCommands
{
    private static readonly CommandText CreateText = new(
        "The start position is fixed in every partition now, so the group receives everything published from now on even if its "
            + "consumers start later. A declared group is never deleted for being idle.",
        ("goqueue group create shipping orders --retry-schedule 5s,5m,2h", "retry three times, then dead-letter"),
        ("goqueue group create audit 'orders-*' --start latest", "skip the existing messages; read future topics from the beginning"),
        ("goqueue group create renders orders --visibility 2h --durable-leases", "keep long jobs leased across a failover"),
        ("goqueue group create eu-billing orders --filter 'headers.region == \"de\"'", "receive only the matching messages")
    );

    public static void AddTo(CommandTree tree, Command group)
    {
        AddCreate(tree, group);
        AddAlter(tree, group);
    }

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string> name = GroupCommands.Name();
        Argument<string[]> topics = new("topics") { Description = "Topic names or patterns.", Arity = ArgumentArity.ZeroOrMore };
        Option<ConsumerGroupType?> type = OptionOf.Choice(
            "--type",
            [],
            "Group type. Default: shared.",
            ("shared", ConsumerGroupType.Shared),
            ("exclusive", ConsumerGroupType.Exclusive)
        );
        Option<string?> start = OptionOf.Text("--start", "Start position: earliest (default), latest, or a time such as -1h.", "POSITION");
        Option<HandlingOrder?> order = OptionOf.Choice(
            "--order",
            [],
            "Delivery order. Default: none.",
            ("none", HandlingOrder.None),
            ("key", HandlingOrder.PerKey)
        );
        Option<PartitionAssignor?> assignor = OptionOf.Choice(
            "--assignor",
            [],
            "Assignment strategy of an exclusive group. Default: sticky.",
            ("sticky", PartitionAssignor.Sticky),
            ("range", PartitionAssignor.Range),
            ("round-robin", PartitionAssignor.RoundRobin),
            ("single", PartitionAssignor.Single)
        );
        Option<bool> orUpdate = OptionOf.Flag("--or-update", "If the group exists, replace its settings and keep its offsets.");
        Option<bool> merge = OptionOf.Flag(
            "--merge",
            "Like --or-update, but keep the settings that neither this nor the previous merge names."
        );
        Command command = new("create", "Declare a group with its topics and settings.") { name, topics, type, start, order, assignor };
        GroupSettingOptions settings = new();
        settings.AddTo(command);
        command.Options.Add(orUpdate);
        command.Options.Add(merge);
        tree.Add(group, command, CreateText, session => session.WithClientAsync(async client =>
            {
                ConsumerGroupDefinition wanted = new(session.Get(name))
                {
                    Type = session.Get(type),
                    Start = ReadStart(session, session.Get(start)),
                    KeepKeyOrder = session.Get(order) is { } given ? given == HandlingOrder.PerKey : null,
                    Assignor = session.Get(assignor),
                    Settings = settings.Read(session, session.Get(topics)),
                    Merge = session.Get(merge),
                };
                if (wanted.Settings.Topics.Count == 0)
                {
                    throw CommandFailure.Usage("no topic specified", $"add the group's topics: goqueue group create {wanted.Name} TOPIC");
                }

                ConsumerGroupDefinition stored =
                    session.Get(orUpdate) || wanted.Merge
                        ? await client.Groups.DeclareAsync(wanted, session.Cancel)
                        : await client.Groups.CreateAsync(wanted, session.Cancel);
                session.Results.Write(GroupSettingsResult.Of(stored));
                return ExitCode.Ok;
            }));
    }

    private static void AddAlter(CommandTree tree, Command group)
    {
        Argument<string> name = GroupCommands.Name();
        Option<string[]> unset = OptionOf.Texts("--unset", [], "Remove a setting, such as max-attempts.", "SETTING");
        Command command = new("alter", "Change the topics or settings of a group.") { name };
        GroupSettingOptions settings = new();
        settings.AddTo(command);
        command.Options.Add(unset);
        CommandText text = new(
            "The changes apply to running consumers. A group that was created by its first consumer becomes a declared group.",
            ("goqueue group alter shipping --max-attempts 10", "allow more attempts"),
            ("goqueue group alter shipping --rate 100/s --key-concurrency 3", "limit all consumers together"),
            ("goqueue group alter shipping --unset retry-schedule", "use the topic's backoff again")
        );
        tree.Add(group, command, text, session => session.WithClientAsync(async client =>
            {
                if (!settings.AreGiven(session) && !session.IsGiven(unset))
                {
                    throw CommandFailure.Usage("no change specified", "add a setting, such as --max-attempts 5, or --unset SETTING");
                }

                string[] removed = GroupSettingOptions.ToApiNames(session.Get(unset) ?? []);
                ConsumerGroupDefinition stored = await client.Groups.AlterAsync(
                    session.Get(name),
                    settings.Read(session, []),
                    removed,
                    session.Cancel
                );
                session.Results.Write(GroupSettingsResult.Of(stored));
                return ExitCode.Ok;
            }));
    }

    private static StartPosition ReadStart(Session session, string? text) =>
        text?.Trim().ToLowerInvariant() switch
        {
            null or "earliest" or "beginning" => StartPosition.Earliest,
            "latest" or "end" => StartPosition.Latest,
            _ => StartPosition.AtTime(OffsetsCommand.ReadTime(session, text)),
        };
}
