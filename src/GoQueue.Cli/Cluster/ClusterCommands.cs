using System.CommandLine;
using GoQueue.Cli.Backups;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using ErrorCode = GoQueue.Core.ErrorCode;
using ErrorCodes = GoQueue.Core.ErrorCodes;

namespace GoQueue.Cli.Cluster;

/// <summary><c>goqueue cluster</c>: inspects and manages the cluster through any node.</summary>
internal static class ClusterCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("cluster", "Inspect and manage the cluster: nodes, replicas and leaders."),
            new CommandText(
                "You can send these commands to any node. With -o json or -o yaml, they print the same fields as the REST API under "
                    + "/v1/admin."
            )
        );
        AddInfo(tree, group);
        AddHealth(tree, group);
        AddBrokers(tree, group);
        AddPartitions(tree, group);
        AddEvents(tree, group);
        DataLossCommands.AddTo(tree, group);
        ConnectionsCommand.AddTo(tree, group);
        RatesCommand.AddTo(tree, group);
        ReassignCommands.AddTo(tree, group);
        LeaderCommands.AddTo(tree, group);
        NodeCommands.AddTo(tree, group);
        SafeToStopCommand.AddTo(tree, group);
        FinalizeUpgradeCommand.AddTo(tree, group);
        ConvertCommand.AddTo(tree, group);
        RecoverCommand.AddTo(tree, group);
        KubernetesZoneCommand.AddTo(tree, group);
        BackupCommands.AddRestore(tree, group);
        StandbyCommands.AddFreeze(tree, group);
    }

    /// <summary>Runs an action with the cluster admin API and adds CLI hints to cluster errors.</summary>
    public static Task<ExitCode> WithClusterAsync(this Session session, Func<GoQueueClusterAdmin, Task<ExitCode>> work) =>
        session.WithClientAsync(async client =>
        {
            try
            {
                return await work(client.Cluster);
            }
            catch (GoQueueException e) when (NextOf(e.Code) is { } next)
            {
                throw CommandFailure.Refused($"{e.Detail.TrimEnd('.')} ({ErrorCodes.Name(e.Code)})", next, e);
            }
        });

    private static string? NextOf(ErrorCode code) =>
        code switch
        {
            ErrorCode.UnknownNode => "list the nodes with `goqueue cluster brokers`",
            ErrorCode.PreconditionFailed => "check `goqueue cluster health` and `goqueue cluster brokers`, then retry",
            ErrorCode.InvalidReplicationFactor =>
                "add a node (see `goqueue cluster add --help`), or lower the topic's --replication-factor",
            ErrorCode.MetadataUnavailable =>
                "retry shortly; if the error persists, check with `goqueue cluster health` that a majority of the voters is running",
            _ => null,
        };

    private static void AddInfo(CommandTree tree, Command group) =>
        tree.Add(
            group,
            new Command("info", "Show the cluster, its controller and its metadata quorum."),
            new CommandText(
                "Only the controller knows MATCH and LAST-CONTACT. To see them, point --server at the controller.",
                ("goqueue cluster info", "show the controller and the quorum members")
            ),
            session =>
                session.WithClusterAsync(async cluster =>
                {
                    session.Results.Write(ClusterResult.Of(await cluster.GetClusterAsync(session.Cancel)));
                    return ExitCode.Ok;
                })
        );

    private static void AddHealth(CommandTree tree, Command group) =>
        tree.Add(
            group,
            new Command("health", "Check the health of the cluster."),
            new CommandText(
                "The exit code is 0 if the cluster is healthy and 5 if it is not.",
                ("goqueue cluster health", "show a health summary"),
                ("goqueue cluster health -o json | jq .healthy", "check health in a script")
            ),
            session =>
                session.WithClusterAsync(async cluster =>
                {
                    GetClusterHealthResponse health = await cluster.GetHealthAsync(session.Cancel);
                    session.Results.Write(ClusterResult.Of(health));
                    foreach (string problem in health.Problems)
                    {
                        session.Notices.Info(problem);
                    }

                    return health.Healthy ? ExitCode.Ok : ExitCode.Unhealthy;
                })
        );

    private static void AddBrokers(CommandTree tree, Command group) =>
        tree.Add(
            group,
            new Command("brokers", "List the nodes with their replica and leader counts."),
            new CommandText(string.Empty, ("goqueue cluster brokers", "show one line per node")),
            session =>
                session.WithClusterAsync(async cluster =>
                {
                    session.Results.Write(ClusterResult.Of(await cluster.ListBrokersAsync(session.Cancel)));
                    return ExitCode.Ok;
                })
        );

    private static void AddEvents(CommandTree tree, Command group) =>
        tree.Add(
            group,
            new Command("events", "List events that may have lost acknowledged messages, such as unclean elections, oldest first."),
            CommandText.None,
            session =>
                session.WithClusterAsync(async cluster =>
                {
                    session.Results.Write(ClusterResult.Of(await cluster.ListEventsAsync(session.Cancel)));
                    return ExitCode.Ok;
                })
        );

    private static void AddPartitions(CommandTree tree, Command group)
    {
        Option<string?> topic = OptionOf.Text("--topic", "Show only partitions of this topic.", "NAME");
        Option<string?> node = OptionOf.Text("--node", "Show only partitions with a replica on this node.", "ID");
        Option<bool> offline = OptionOf.Flag("--offline", "Show only partitions without a leader.");
        Option<bool> underReplicated = OptionOf.Flag("--under-replicated", "Show only under-replicated partitions.");
        Option<bool> underMinIsr = OptionOf.Flag(
            "--under-min-isr",
            "Show only partitions below their minimum ISR size, which reject acks=all."
        );
        Option<bool> reassigning = OptionOf.Flag("--reassigning", "Show only partitions that are being reassigned.");
        Option<long?> limit = OptionOf.Whole(
            "--limit",
            [],
            "Maximum number of partitions to show. Default: all.",
            "COUNT",
            1,
            int.MaxValue
        );
        tree.Add(
            group,
            new Command("partitions", "List partitions with their leaders and replicas.")
            {
                topic,
                node,
                offline,
                underReplicated,
                underMinIsr,
                reassigning,
                limit,
            },
            new CommandText(
                string.Empty,
                ("goqueue cluster partitions --under-replicated", "list partitions with replicas that are out of sync"),
                ("goqueue cluster partitions --node n3 -o json | jq length", "count the partitions on a node")
            ),
            session =>
                session.WithClusterAsync(async cluster =>
                {
                    ListPartitionsRequest request = new()
                    {
                        Offline = session.Get(offline),
                        UnderReplicated = session.Get(underReplicated),
                        UnderMinInSync = session.Get(underMinIsr),
                        Reassigning = session.Get(reassigning),
                    };
                    if (session.Get(topic) is { } name)
                    {
                        request.Topic = name;
                    }

                    if (session.Get(node) is { } id)
                    {
                        request.Node = id;
                    }

                    session.Results.Write(
                        ClusterResult.Of(await AllAsync(cluster, request, session.Get(limit) ?? int.MaxValue, session.Cancel))
                    );
                    return ExitCode.Ok;
                })
        );
    }

    /// <summary>Fetches all pages, up to the limit.</summary>
    public static async Task<List<PartitionStatus>> AllAsync(
        GoQueueClusterAdmin cluster,
        ListPartitionsRequest request,
        long limit,
        CancellationToken cancellationToken
    )
    {
        List<PartitionStatus> all = [];
        do
        {
            request.PageSize = (int)Math.Min(limit - all.Count, 1000);
            ListPartitionsResponse page = await cluster.ListPartitionsAsync(request, cancellationToken);
            all.AddRange(page.Partitions);
            request.PageToken = page.NextPageToken;
        } while (request.PageToken.Length > 0 && all.Count < limit);
        return all;
    }
}
