using System.CommandLine;
using System.Globalization;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary>Leaderships: <c>transfer-leader</c>, <c>balance-leaders</c>, <c>transfer-controller</c>.</summary>
internal static class LeaderCommands
{
    public static void AddTo(CommandTree tree, Command cluster)
    {
        AddTransfer(tree, cluster);
        AddBalance(tree, cluster);
        AddController(tree, cluster);
    }

    private static void AddTransfer(CommandTree tree, Command cluster)
    {
        Argument<string> topic = tree.ExistingTopic();
        Argument<int> partition = new("partition") { Description = "Partition number." };
        Option<string?> to = OptionOf.Text(
            "--to",
            "Node that becomes the leader. Default: the preferred replica, which is first in the replica list.",
            "ID"
        );
        Option<bool> force = OptionOf.Flag(
            "--force",
            "Allow an unclean election. Acknowledged messages that the replica lacks are lost, and an event is recorded."
        );
        Command command = new("transfer-leader", "Transfer the leadership of a partition to another replica.")
        {
            topic,
            partition,
            to,
            force,
        };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            cluster,
            command,
            new CommandText(
                string.Empty,
                ("goqueue cluster transfer-leader orders 0 --to n2", "make n2 the leader"),
                ("goqueue cluster transfer-leader orders 0", "move leadership back to the preferred replica")
            ),
            session =>
                session.WithClusterAsync(async admin =>
                {
                    TransferLeaderRequest request = new()
                    {
                        Topic = session.Get(topic),
                        Partition = session.Get(partition),
                        Forced = session.Get(force),
                    };
                    if (session.Get(to) is { } node)
                    {
                        request.To = node;
                    }

                    return await plans.RunAsync(session, request, admin.TransferLeaderAsync, response =>
                    {
                        PartitionStatus now = response.Partition;
                        session.Notices.Info(
                            string.Create(
                                CultureInfo.InvariantCulture,
                                $"the leader of partition {now.Partition} of {now.Topic} is {(now.HasLeader ? now.Leader : "none")} (epoch "
                                    + $"{now.LeaderEpoch})"
                            )
                        );
                        if (session.Format != OutputFormat.Table)
                        {
                            session.Results.Write(new CommandResult(ClusterResult.Document(now)));
                        }
                    });
                })
        );
    }

    private static void AddBalance(CommandTree tree, Command cluster)
    {
        Command command = new("balance-leaders", "Move partition leadership back to the preferred replicas where possible.");
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(cluster, command, CommandText.None, session =>
            session.WithClusterAsync(admin => plans.RunAsync(session, new BalanceLeadersRequest(), admin.BalanceLeadersAsync, response =>
                {
                    session.Notices.Info(string.Create(CultureInfo.InvariantCulture, $"{response.Changed} partition leaders changed"));
                    if (session.Format != OutputFormat.Table)
                    {
                        session.Results.Write(new CommandResult(ClusterResult.Document(response)));
                    }
                }))
        );
    }

    private static void AddController(CommandTree tree, Command cluster)
    {
        Argument<string> node = NodeCommands.Node();
        Command command = new("transfer-controller", "Make another voter the controller (the leader of the metadata quorum).") { node };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(cluster, command, CommandText.None, session =>
            session.WithClusterAsync(admin =>
                plans.RunAsync(
                    session,
                    new TransferControllerRequest { Node = session.Get(node) },
                    admin.TransferControllerAsync,
                    response =>
                    {
                        session.Notices.Info($"the controller is {(response.HasController ? response.Controller : "not known yet")}");
                        if (session.Format != OutputFormat.Table)
                        {
                            session.Results.Write(new CommandResult(ClusterResult.Document(response)));
                        }
                    }
                )
            )
        );
    }
}
