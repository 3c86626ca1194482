using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary><c>goqueue cluster safe-to-stop</c>: for rolling restarts, by hand or by what runs the nodes.</summary>
internal static class SafeToStopCommand
{
    private const int PageSize = 10_000;
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(500);

    public static void AddTo(CommandTree tree, Command cluster)
    {
        Argument<string?> node = new("node") { Description = "Id of the node. Default: the one that is asked.", Arity = ArgumentArity.ZeroOrOne };
        Option<TimeSpan?> wait = OptionOf.Duration("--wait", "Wait until it is safe, at most so long.");
        tree.Add(
            cluster,
            new Command("safe-to-stop", "Say whether a node can stop now without stopping the work of others.") { node, wait },
            new CommandText(
                "It is safe when the other replicas of each partition there are in sync, enough for acks all, and the other voters can decide. The exit code is 0 then, and 5 "
                + "when it is not. A partition whose only replica is there is away while the node is, however long one waits, and does not count.",
                ("goqueue cluster safe-to-stop n2 --wait 2m", "before each node of a rolling restart")),
            session => session.WithClusterAsync(async admin =>
            {
                string id = session.Find(node) ?? (await admin.GetClusterAsync(session.Cancel)).Node;
                return await RunAsync(session, admin, id, session.Get(wait) ?? TimeSpan.Zero);
            }));
    }

    private static async Task<ExitCode> RunAsync(Session session, GoQueueClusterAdmin admin, string node, TimeSpan patience)
    {
        long started = session.Environment.Time.GetTimestamp();
        while (true)
        {
            string? obstacle = await ObstacleAsync(session, admin, node);
            if (obstacle is null)
            {
                session.Notices.Say($"node {node} can stop");
                return ExitCode.Ok;
            }

            if (session.Environment.Time.GetElapsedTime(started) >= patience)
            {
                session.Notices.Say($"node {node} should not stop now: {obstacle}");
                return ExitCode.Unhealthy;
            }

            await Task.Delay(LookAgain, session.Environment.Time, session.Cancel);
        }
    }

    private static async Task<string?> ObstacleAsync(Session session, GoQueueClusterAdmin admin, string node)
    {
        ListBrokersResponse brokers = await admin.ListBrokersAsync(session.Cancel);
        if (brokers.Brokers.All(broker => broker.Node != node))
        {
            throw CommandFailure.Refused($"there is no node {node}", "see the nodes with `goqueue cluster brokers`");
        }

        if (!StopSafety.QuorumHolds(brokers.Brokers, node))
        {
            return "too few other voters are there to decide anything without it (see `goqueue cluster brokers`)";
        }

        int suffering = 0;
        PartitionStatus? first = null;
        ListPartitionsRequest page = new() { Node = node, PageSize = PageSize };
        do
        {
            ListPartitionsResponse answer = await admin.ListPartitionsAsync(page, session.Cancel);
            foreach (PartitionStatus partition in answer.Partitions.Where(partition => StopSafety.WouldSuffer(partition, node)))
            {
                first ??= partition;
                suffering++;
            }

            page.PageToken = answer.NextPageToken;
        }
        while (page.PageToken.Length > 0);
        return first is null ? null : $"{suffering} partition{(suffering == 1 ? string.Empty : "s")} would lack replicas in sync, {first.Topic} {first.Partition} among them";
    }
}
