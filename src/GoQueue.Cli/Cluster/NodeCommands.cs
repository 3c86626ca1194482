using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Plans;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary>Cluster membership commands: <c>add</c>, <c>drain</c>, <c>undrain</c>, <c>promote</c>, <c>remove</c>.</summary>
internal static class NodeCommands
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(20);

    public static void AddTo(CommandTree tree, Command cluster)
    {
        AddAdd(tree, cluster);
        AddDrain(tree, cluster);
        AddUndrain(tree, cluster);
        AddPromote(tree, cluster);
        AddRemove(tree, cluster);
    }

    public static Argument<string> Node() => new("node") { Description = "Node ID (see goqueue cluster brokers)." };

    private static void AddAdd(CommandTree tree, Command cluster)
    {
        Argument<string> node = Node();
        Option<TimeSpan?> timeout = OptionOf.Duration("--timeout", "How long to wait for the node to join. Default: 60s.");
        Option<bool> noMove = OptionOf.Flag("--no-move", "Wait for the node to join, but do not rebalance the replicas.");
        Option<long?> rate = OptionOf.Size(
            "--rate",
            "Reassignment throttle in bytes per second per broker, in each direction; 0 for unlimited. Default: unchanged."
        );
        Option<bool> wait = OptionOf.Flag("--wait", "Wait until the reassignment completes.");
        tree.Add(
            cluster,
            new Command("add", "Wait for a new node to join, then move a share of the replicas to it.")
            {
                node,
                timeout,
                noMove,
                rate,
                wait,
            },
            new CommandText(
                "A node joins automatically when it is started with the address of any cluster member. If the node has not joined yet, "
                    + "this command prints how to start it. A node with an empty data directory counts as a new node. To bring back an "
                    + "existing node, start it with its previous data directory.",
                ("goqueue cluster add n4 --wait", "move replicas to the running node n4")
            ),
            session =>
                session.WithClusterAsync(async admin =>
                {
                    string id = session.Get(node);
                    await JoinedAsync(session, admin, id, session.Get(timeout) ?? DefaultTimeout);
                    if (session.Get(noMove))
                    {
                        session.Notices.Info($"node {id} has joined");
                        SingleCopies.Warn(session, await SingleCopies.ListPartitionsAsync(session, admin, null));
                        return ExitCode.Ok;
                    }

                    StartReassignmentRequest request = new();
                    if (session.Get(rate) is { } bytes)
                    {
                        request.BytesPerSecond = bytes;
                    }

                    Reassignment now = (await admin.StartReassignmentAsync(request, session.Cancel)).Reassignment;
                    session.Notices.Info(
                        now.Moving.Count == 0
                            ? $"node {id} has joined; no replicas need to move"
                            : $"node {id} has joined; replicas are moving to it (see `goqueue cluster reassign status`)"
                    );
                    now = session.Get(wait) ? await Moves.WaitAsync(session, admin, now) : now;
                    session.Results.Write(ClusterResult.Of(now));
                    SingleCopies.Warn(session, await SingleCopies.ListPartitionsAsync(session, admin, null));
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddDrain(CommandTree tree, Command cluster)
    {
        Argument<string> node = Node();
        Option<bool> wait = OptionOf.Flag("--wait", "Wait until the node has no replicas.");
        Command command = new("drain", "Move all leaders and replicas off a node, and assign no new ones to it.") { node, wait };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            cluster,
            command,
            new CommandText(
                "You can also drain a node that has failed permanently. The command fails if too few nodes would remain for the "
                    + "replication factor of a topic.",
                ("goqueue cluster drain n3 --dry-run", "preview the reassignments"),
                ("goqueue cluster drain n3 --wait", "drain a node before removing it")
            ),
            session =>
                session.WithClusterAsync(admin =>
                    plans.RunAsync(session, new DrainBrokerRequest { Node = session.Get(node) }, admin.DrainAsync, async response =>
                    {
                        Reassignment now = response.Reassignment;
                        now = session.Get(wait) ? await Moves.WaitAsync(session, admin, now) : now;
                        session.Results.Write(ClusterResult.Of(now));
                        session.Notices.Info(
                            now.Moving.Count == 0
                                ? await DrainedAsync(session, admin, session.Get(node))
                                : $"node {session.Get(node)} is draining; see `goqueue cluster reassign status`"
                        );
                    })
                )
        );
    }

    private static void AddUndrain(CommandTree tree, Command cluster)
    {
        Argument<string> node = Node();
        Command command = new("undrain", "Allow a drained node to host replicas again. Replicas do not move back automatically.") { node };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(cluster, command, CommandText.None, session =>
            session.WithClusterAsync(admin =>
                plans.RunAsync(session, new UndrainBrokerRequest { Node = session.Get(node) }, admin.UndrainAsync, _ =>
                    session.Notices.Info(
                        $"node {session.Get(node)} can host replicas again; rebalance with `goqueue cluster reassign start`"
                    )
                )
            )
        );
    }

    private static void AddPromote(CommandTree tree, Command cluster)
    {
        Argument<string> node = Node();
        Command command = new("promote", "Promote a node to quorum voter. The controller promotes up to five voters automatically.")
        {
            node,
        };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(cluster, command, CommandText.None, session =>
            session.WithClusterAsync(admin =>
                plans.RunAsync(session, new PromoteBrokerRequest { Node = session.Get(node) }, admin.PromoteAsync, _ =>
                    session.Notices.Info($"node {session.Get(node)} is now a voter")
                )
            )
        );
    }

    private static void AddRemove(CommandTree tree, Command cluster)
    {
        Argument<string> node = Node();
        Command command = new("remove", "Permanently remove a node from the cluster. Drain and stop it first.") { node };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            cluster,
            command,
            new CommandText(
                string.Empty,
                ("goqueue cluster drain n3 --wait", "first, move all replicas off the node"),
                ("goqueue cluster remove n3", "then stop the node and remove it")
            ),
            session =>
                session.WithClusterAsync(async admin =>
                {
                    string id = session.Get(node);
                    await WaitForBrokersAsync(session, admin, brokers =>
                        !brokers.Any(broker => broker.Node == id && broker.State == BrokerState.Stopping)
                    );
                    return await plans.RunAsync(session, new RemoveBrokerRequest { Node = id }, admin.RemoveAsync, _ =>
                        session.Notices.Info(
                            $"node {id} removed; you can delete its data directory if it had no tiered topics or `goqueue tiering verify` passes"
                        )
                    );
                })
        );
    }

    /// <summary>Waits until the metadata quorum no longer depends on a drained node, and returns the next step.</summary>
    private static async Task<string> DrainedAsync(Session session, GoQueueClusterAdmin admin, string node) =>
        await WaitForBrokersAsync(session, admin, brokers => !StopSafety.NeedsVoteOfDrained(brokers, node))
            ? $"node {node} is drained; stop it if it is running, then run `goqueue cluster remove {node}`. If it had tiered topics, "
                + "run `goqueue tiering verify` first, while the node can still repair their objects"
            : $"node {node} is drained, but the metadata quorum still needs its vote; keep it running until the unavailable voters are "
                + "restarted or removed (see `goqueue cluster brokers`)";

    /// <summary>Waits for a change that the controller makes by itself. Returns false on timeout.</summary>
    private static async Task<bool> WaitForBrokersAsync(
        Session session,
        GoQueueClusterAdmin admin,
        Func<IReadOnlyCollection<Broker>, bool> condition
    )
    {
        long started = session.Environment.Time.GetTimestamp();
        while (!condition((await admin.ListBrokersAsync(session.Cancel)).Brokers))
        {
            if (session.Environment.Time.GetElapsedTime(started) >= ControllerTimeout)
            {
                return false;
            }

            await Task.Delay(PollInterval, session.Environment.Time, session.Cancel);
        }

        return true;
    }

    private static async Task JoinedAsync(Session session, GoQueueClusterAdmin admin, string node, TimeSpan timeout)
    {
        long started = session.Environment.Time.GetTimestamp();
        bool isTold = false;
        while (true)
        {
            ListBrokersResponse response = await admin.ListBrokersAsync(session.Cancel);
            Broker? broker = response.Brokers.FirstOrDefault(each => each.Node == node);
            if (broker is { State: BrokerState.Online })
            {
                foreach (string warning in response.Brokers.SelectMany(static each => each.IdentityWarnings).Distinct())
                {
                    session.Notices.Info(warning);
                }

                return;
            }

            string peers = string.Join(
                ',',
                response
                    .Brokers.Where(each => each.Node != node && each.PeerEndpoint.Length > 0)
                    .Select(each => $"{each.Node}={each.PeerEndpoint}")
            );
            string how =
                $"start it with `goqueue-server --node-id {node} --peers {node}=HOST:PORT,{peers} --data DIR`, or with the cluster's --seed-dns";
            if (session.Environment.Time.GetElapsedTime(started) >= timeout)
            {
                throw CommandFailure.Refused(
                    broker is null
                        ? $"node {node} has not joined the cluster"
                        : $"node {node} is registered but not active ({broker.State.ToString().ToLowerInvariant()})",
                    how
                );
            }

            if (!isTold)
            {
                isTold = true;
                session.Notices.Info($"waiting for node {node}; {how}");
            }

            await Task.Delay(PollInterval, session.Environment.Time, session.Cancel);
        }
    }
}
