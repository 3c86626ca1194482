using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Cluster;

/// <summary><c>goqueue cluster safe-to-stop</c>: a check for manual or orchestrated rolling restarts.</summary>
internal static class SafeToStopCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CertificateReload = TimeSpan.FromSeconds(25);

    public static void AddTo(CommandTree tree, Command cluster)
    {
        Argument<string?> node = new("node")
        {
            Description = "Node ID. Default: the node that receives the request.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Option<TimeSpan?> wait = OptionOf.Duration("--wait", "Wait up to this long for the node to become safe to stop.");
        tree.Add(
            cluster,
            new Command("safe-to-stop", "Check whether a node can be stopped without affecting availability.") { node, wait },
            new CommandText(
                "A node is safe to stop if each of its partitions has enough other in-sync replicas for acks=all and the other voters form "
                    + "a quorum. The exit code is 0 if it is safe and 5 if it is not. Partitions whose only replica is on the node are "
                    + "reported but do not change the exit code, because they are unavailable whenever the node is down.",
                ("goqueue cluster safe-to-stop n2 --wait 2m", "run before stopping each node in a rolling restart")
            ),
            session => ConnectAsync(session, session.Find(node), session.Get(wait) ?? TimeSpan.Zero)
        );
    }

    /// <summary>A node loads a renewed certificate some seconds after its file changes, and a preStop hook trusts that file.</summary>
    private static async Task<ExitCode> ConnectAsync(Session session, string? node, TimeSpan timeout)
    {
        long started = session.Environment.Time.GetTimestamp();
        bool IsWithin(TimeSpan limit) => session.Environment.Time.GetElapsedTime(started) < limit;
        while (true)
        {
            try
            {
                return await session.WithClusterAsync(async admin =>
                    await RunAsync(session, admin, node ?? (await admin.GetClusterAsync(session.Cancel)).Node, () => IsWithin(timeout))
                );
            }
            catch (CommandFailure failure) when (FailureTranslation.IsAboutTls(failure) && IsWithin(timeout) && IsWithin(CertificateReload))
            {
                await Task.Delay(PollInterval, session.Environment.Time, session.Cancel);
            }
        }
    }

    private static async Task<ExitCode> RunAsync(Session session, GoQueueClusterAdmin admin, string node, Func<bool> hasTimeLeft)
    {
        while (true)
        {
            string? obstacle = await ObstacleAsync(session, admin, node);
            if (obstacle is null)
            {
                session.Notices.Info($"node {node} is safe to stop");
                return ExitCode.Ok;
            }

            if (!hasTimeLeft())
            {
                session.Notices.Info($"node {node} is not safe to stop: {obstacle}");
                return ExitCode.Unhealthy;
            }

            await Task.Delay(PollInterval, session.Environment.Time, session.Cancel);
        }
    }

    private static async Task<string?> ObstacleAsync(Session session, GoQueueClusterAdmin admin, string node)
    {
        ListBrokersResponse brokers = await admin.ListBrokersAsync(session.Cancel);
        if (brokers.Brokers.All(broker => broker.Node != node))
        {
            throw CommandFailure.Refused($"node {node} not found", "list the nodes with `goqueue cluster brokers`");
        }

        if (!StopSafety.QuorumHolds(brokers.Brokers, node))
        {
            return "the remaining voters would not form a quorum (see `goqueue cluster brokers`)";
        }

        if (StopSafety.FindMissingVote((await admin.GetClusterAsync(session.Cancel)).Quorum ?? new Quorum(), node) is { } missing)
        {
            return $"voter {missing} is not caught up or cannot vote (see `goqueue cluster health`)";
        }

        List<PartitionStatus> partitions = await SingleCopies.ListPartitionsAsync(session, admin, node);
        int suffering = partitions.Count(partition => StopSafety.WouldBecomeUnavailable(partition, node));
        PartitionStatus? first = partitions.Find(partition => StopSafety.WouldBecomeUnavailable(partition, node));
        if (first is null && brokers.Brokers.Count > 1)
        {
            SingleCopies.Warn(session, partitions);
        }

        return first is null
            ? null
            : $"{suffering} partition{(suffering == 1 ? string.Empty : "s")} would have too few in-sync replicas, including {first.Topic} "
                + $"{first.Partition}";
    }
}
