using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Plans;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary><c>goqueue cluster reassign</c>: plan, start, status, cancel, throttle.</summary>
internal static class ReassignCommands
{
    public static void AddTo(CommandTree tree, Command cluster)
    {
        Command group = tree.AddGroup(
            cluster,
            new Command("reassign", "Reassign partition replicas between nodes."),
            new CommandText(
                "A reassignment copies a partition to its new replicas first. The old replicas are removed only after the new ones are in "
                    + "sync, so redundancy never decreases."
            )
        );
        AddPlan(tree, group);
        AddStart(tree, group);
        AddStatus(tree, group);
        AddCancel(tree, group);
        AddThrottle(tree, group);
    }

    private static void AddPlan(CommandTree tree, Command group)
    {
        Argument<string[]> topics = Topics();
        tree.Add(
            group,
            new Command("plan", "Show the reassignments that would balance the cluster or the given topics. Changes nothing.") { topics },
            new CommandText(
                string.Empty,
                ("goqueue cluster reassign plan", "preview a rebalance after adding a node"),
                ("goqueue cluster reassign plan -o json > plan.json", "save the plan to review or edit it, then pass it to start --file")
            ),
            session =>
                session.WithClusterAsync(async cluster =>
                {
                    PlanReassignmentRequest request = new();
                    request.Topics.AddRange(session.Get(topics));
                    PlanReassignmentResponse plan = await cluster.PlanReassignmentAsync(request, session.Cancel);
                    session.Results.Write(ClusterResult.Of(plan));
                    session.Notices.Info(
                        plan.Moves.Count == 0 ? "no replicas need to move" : "start the reassignment with `goqueue cluster reassign start`"
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddStart(CommandTree tree, Command group)
    {
        Argument<string[]> topics = Topics();
        Option<string[]> move = OptionOf.Texts(
            "--move",
            [],
            "Target replicas of a partition, with the preferred leader first.",
            "TOPIC:PARTITION=NODE,..."
        );
        Option<string?> file = OptionOf.Text("--file", "Plan file written by `reassign plan -o json`; - for standard input.", "PATH");
        Option<long?> rate = OptionOf.Size(
            "--rate",
            "Throttle in bytes per second per broker, in each direction; 0 for unlimited. Default: unchanged."
        );
        Option<bool> wait = OptionOf.Flag("--wait", "Wait until the reassignment completes.");
        Command command = new("start", "Start a reassignment from a newly computed plan, --file or --move.")
        {
            topics,
            move,
            file,
            rate,
            wait,
        };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue cluster reassign start --rate 50MiB --wait", "rebalance all topics with a throttle"),
                ("goqueue cluster reassign start --move orders:0=n1,n2,n4", "reassign one partition")
            ),
            session =>
                session.WithClusterAsync(async cluster =>
                {
                    session.Exclusive(move, file);
                    StartReassignmentRequest request = new();
                    request.Moves.AddRange(session.Get(move)!.Select(Moves.Parse));
                    if (session.Get(file) is { } path)
                    {
                        request.Moves.AddRange(await Moves.ReadPlanAsync(session, path));
                        request.AsPlanned = request.Moves.All(static planned => planned.From.Count > 0);
                    }

                    if (session.Get(topics) is { Length: > 0 } names)
                    {
                        if (request.Moves.Count > 0)
                        {
                            throw CommandFailure.Usage("topic names cannot be combined with --move or --file", "remove one of them");
                        }

                        request.Topics.AddRange(names);
                    }

                    if (session.Get(rate) is { } bytes)
                    {
                        request.BytesPerSecond = bytes;
                    }

                    return await plans.RunAsync(session, request, cluster.StartReassignmentAsync, async response =>
                    {
                        Reassignment now = response.Reassignment;
                        now = session.Get(wait) ? await Moves.WaitAsync(session, cluster, now) : now;
                        session.Results.Write(ClusterResult.Of(now));
                    });
                })
        );
    }

    private static void AddStatus(CommandTree tree, Command group)
    {
        Option<bool> wait = OptionOf.Flag("--wait", "Wait until the reassignment completes.");
        tree.Add(group, new Command("status", "Show the progress of the reassignment.") { wait }, CommandText.None, session =>
            session.WithClusterAsync(async cluster =>
            {
                Reassignment now = (await cluster.GetReassignmentAsync(session.Cancel)).Reassignment;
                now = session.Get(wait) ? await Moves.WaitAsync(session, cluster, now) : now;
                session.Results.Write(ClusterResult.Of(now));
                return ExitCode.Ok;
            })
        );
    }

    private static void AddCancel(CommandTree tree, Command group)
    {
        Argument<string[]> topics = Topics();
        Command command = new("cancel", "Cancel and roll back the reassignments in progress, for all topics or the given ones.") { topics };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(group, command, CommandText.None, session => session.WithClusterAsync(async cluster =>
            {
                CancelReassignmentRequest request = new();
                request.Topics.AddRange(session.Get(topics));
                return await plans.RunAsync(session, request, cluster.CancelReassignmentAsync, response =>
                    session.Results.Write(ClusterResult.Of(response.Reassignment))
                );
            }));
    }

    private static void AddThrottle(CommandTree tree, Command group)
    {
        Option<long?> rate = OptionOf.Size("--rate", "Throttle in bytes per second per broker, in each direction; 0 for unlimited.");
        rate.Required = true;
        Command command = new("throttle", "Change the throttle of a running reassignment.") { rate };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                ("goqueue cluster reassign throttle --rate 20MiB", "limit the reassignment to 20 MiB/s per broker")
            ),
            session =>
                session.WithClusterAsync(cluster =>
                    plans.RunAsync(
                        session,
                        new AlterReassignmentRequest { BytesPerSecond = session.Get(rate)!.Value },
                        cluster.AlterReassignmentAsync,
                        response => session.Results.Write(ClusterResult.Of(response.Reassignment))
                    )
                )
        );
    }

    private static Argument<string[]> Topics() =>
        new("topics")
        {
            Description = "Topic names. Default: all topics.",
            Arity = ArgumentArity.ZeroOrMore,
            DefaultValueFactory = _ => [],
        };
}
