using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Plans;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Settings;

/// <summary><c>goqueue config</c>: settings of the cluster, of one node and of a topic, without a restart.</summary>
internal static class ConfigCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("config", "View and change settings at runtime."),
            new CommandText(
                "Precedence, from lowest to highest: default, file, environment, flag, cluster (set here for all nodes), node (set here "
                    + "with --node)."
            )
        );
        AddDescribe(tree, group);
        AddGet(tree, group);
        AddSet(tree, group);
        AddUnset(tree, group);
    }

    private static Option<string?> Node(string description) => OptionOf.Text("--node", description, "ID");

    private static Option<string?> Topic(string description) => OptionOf.Text("--topic", description, "NAME");

    private static void AddDescribe(CommandTree tree, Command group)
    {
        Argument<string[]> keys = new("key") { Description = "Settings to show. Default: all.", Arity = ArgumentArity.ZeroOrMore };
        Option<string?> node = Node("Show only this node. Default: all nodes.");
        Option<string?> topic = Topic("Show the settings of this topic.");
        Option<bool> changed = OptionOf.Flag("--changed", "Show only settings that were set explicitly.");
        tree.Add(
            group,
            new Command("describe", "Show settings, the source of each value, and differences between nodes.")
            {
                keys,
                node,
                topic,
                changed,
            },
            new CommandText(
                "The command queries every node. If a node does not respond, the command reports it and exits with code 4. For a single "
                    + "key, it shows the value from every source and marks the effective one.",
                ("goqueue config describe --changed", "show explicitly configured settings and the nodes that have them"),
                ("goqueue config describe log-level", "show the effective and overridden values of one setting")
            ),
            session =>
            {
                session.Exclusive(node, topic);
                return session.WithClientAsync(async client =>
                {
                    if (session.Get(topic) is { } name)
                    {
                        session.Results.Write(
                            TopicSettings.Result(await client.Admin.DescribeTopicAsync(name, session.Cancel), session.Get(keys))
                        );
                        return ExitCode.Ok;
                    }

                    IReadOnlyList<NodeAnswer<ListSettingsResponse>> responses = session.Get(node) is { } id
                        ?
                        [
                            new NodeAnswer<ListSettingsResponse>(
                                id,
                                await client.Nodes.ListSettingsAsync(id, session.Get(keys), session.Cancel),
                                null
                            ),
                        ]
                        : await client.Nodes.ListAllSettingsAsync(session.Get(keys), session.Cancel);
                    session.Results.Write(SettingResult.Of(responses, session.Get(keys), session.Get(changed)));
                    return responses.ReportUnresponsive(session) ? ExitCode.PartlyDone : ExitCode.Ok;
                });
            }
        );
    }

    private static void AddGet(CommandTree tree, Command group)
    {
        Argument<string> key = new("key") { Description = "Setting name." };
        Option<string?> node = Node("Get the value on this node. Default: the node that receives the request.");
        Option<string?> topic = Topic("Get a setting of this topic.");
        tree.Add(
            group,
            new Command("get", "Print only the effective value of a setting.") { key, node, topic },
            new CommandText(string.Empty, ("goqueue config get http.max-connections --node n2", "read a setting in a script")),
            session =>
            {
                session.Exclusive(node, topic);
                return session.WithClientAsync(async client =>
                {
                    string value = session.Get(topic) is { } name
                        ? TopicSettings.Value(await client.Admin.DescribeTopicAsync(name, session.Cancel), session.Get(key))
                        : (await client.Nodes.ListSettingsAsync(session.Get(node), [session.Get(key)], session.Cancel)).Settings[0].Value;
                    session.Results.Write(SettingResult.Value(value));
                    return ExitCode.Ok;
                });
            }
        );
    }

    private static void AddSet(CommandTree tree, Command group)
    {
        Argument<string[]> pairs = new("key=value")
        {
            Description = "Settings to change. They are applied atomically.",
            Arity = ArgumentArity.OneOrMore,
        };
        Option<string?> node = Node("Change the settings on this node only. Default: all nodes.");
        Option<string?> topic = Topic("Change the settings of this topic.");
        Command command = new("set", "Change settings without a restart.") { pairs, node, topic };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                "The cluster stores the values. They take effect on every node shortly afterwards and persist across restarts. Settings "
                    + "that require a restart are rejected.",
                ("goqueue config set log-level=debug --node n2", "enable debug logging on one node"),
                ("goqueue config set http.max-connections=20000 http.idle-timeout=2m", "change two settings on all nodes"),
                ("goqueue config set retentionMs=3d --topic orders", "change a topic setting, as topic alter does")
            ),
            session =>
            {
                session.Exclusive(node, topic);
                plans.Exclude(session, topic);
                return session.WithClientAsync(client =>
                {
                    if (session.Get(topic) is { } name)
                    {
                        return TopicSettings.SetAsync(session, client, name, session.Get(pairs));
                    }

                    AlterSettingsRequest request = new();
                    request.Set.AddRange(session.Get(pairs).Select(PairOf));
                    return AlterAsync(session, client, plans.ApplyTo(session, request), session.Get(node));
                });
            }
        );
    }

    private static void AddUnset(CommandTree tree, Command group)
    {
        Argument<string[]> keys = new("key")
        {
            Description = "Settings to unset. They are removed atomically.",
            Arity = ArgumentArity.OneOrMore,
        };
        Option<string?> node = Node("Remove the override for this node. Default: the cluster-wide override.");
        Option<string?> topic = Topic("Reset settings of this topic to their defaults.");
        Command command = new("unset", "Remove an override, so that the source with the next lower precedence applies.")
        {
            keys,
            node,
            topic,
        };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue config unset log-level --node n2", "remove the override of one node"),
                ("goqueue config unset retentionMs --topic orders", "reset a topic setting to the current default")
            ),
            session =>
            {
                session.Exclusive(node, topic);
                plans.Exclude(session, topic);
                return session.WithClientAsync(client =>
                {
                    if (session.Get(topic) is { } name)
                    {
                        return TopicSettings.UnsetAsync(session, client, name, session.Get(keys));
                    }

                    AlterSettingsRequest request = new();
                    request.Unset.AddRange(session.Get(keys));
                    return AlterAsync(session, client, plans.ApplyTo(session, request), session.Get(node));
                });
            }
        );
    }

    private static async Task<ExitCode> AlterAsync(Session session, GoQueueClient client, AlterSettingsRequest request, string? node)
    {
        if (node is not null)
        {
            request.Node = node;
        }

        AlterSettingsResponse response = await client.Nodes.AlterSettingsAsync(request, session.Cancel);
        if (PlanOptions.Show(session, response))
        {
            return ExitCode.Ok;
        }

        if (session.Format != Output.OutputFormat.Table)
        {
            session.Results.Write(SettingResult.Of(response));
        }

        foreach (Setting setting in response.Settings)
        {
            bool isSeen = node is null || node == response.Node;
            string who = SettingResult.Word(setting.Source);
            session.Notices.Info(
                isSeen
                    ? $"{setting.Key} is now {setting.Value} on node {response.Node} ({who})"
                    : $"{setting.Key} changed for node {node}; see `goqueue config describe {setting.Key}`"
            );
            if (
                isSeen
                && request.Set.FirstOrDefault(each => each.Key == setting.Key) is not null
                && node is null
                && setting.Source == SettingSource.Node
            )
            {
                session.Notices.Info(
                    $"  node {response.Node} has its own override, which takes precedence; remove it with `goqueue config unset "
                        + $"{setting.Key} --node {response.Node}`"
                );
            }
        }

        return ExitCode.Ok;
    }

    private static SettingValue PairOf(string pair)
    {
        int equals = pair.IndexOf('=');
        return equals > 0
            ? new SettingValue { Key = pair[..equals].Trim(), Value = pair[(equals + 1)..].Trim() }
            : throw CommandFailure.Usage(
                $"'{pair}' is not KEY=VALUE",
                "for example, use log-level=debug; `goqueue config describe` lists the keys"
            );
    }
}
