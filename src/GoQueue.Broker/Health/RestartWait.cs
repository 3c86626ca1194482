using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Health;

/// <summary>
/// Describes the wait for an absent node after a restart (docs/adr/0070). Each node estimates the controller's timers from its own
/// metadata. Only the watchdog updates the description; any thread can read it.
/// </summary>
public sealed class RestartWait
{
    /// <summary>The time that an election may take after the wait.</summary>
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(2);

    private (long Term, TimeSpan At)? began;
    private volatile string? description;

    /// <summary>Names the absent nodes and the remaining time; null if the cluster waits for no node.</summary>
    public string? Description => description;

    /// <summary>Describes the wait of a quorum without a leader, including the wait of the partitions after it.</summary>
    public static string? DescribeQuorum(QuorumStatus quorum, ControllerOptions options) =>
        quorum.VoterWait is var (voters, left) ? Describe(voters, left + options.UnconfirmedWait) : null;

    /// <summary>Returns the error with the description, or null if the wait cannot be its cause.</summary>
    public Error? Explain(Error error) =>
        error.Code is ErrorCode.NotLeader or ErrorCode.Unreachable or ErrorCode.ShuttingDown && description is { } cause
            ? new Error(error.Code, $"{error.Detail}; {cause}")
            : null;

    /// <param name="unreachable">The nodes to which this node has no connection.</param>
    public void Update(MetadataImage image, QuorumStatus quorum, NodeList unreachable, ControllerOptions options, TimeSpan now)
    {
        PartitionImage[] waiting =
        [
            .. unreachable
                .SelectMany(image.TopicsOn)
                .SelectMany(static topic => topic.Partitions)
                .Where(one => one.AwaitsComparison && one.Replicas.Any(unreachable.Contains) && !unreachable.ContainsAll(one.Eligible)),
        ];
        if (quorum.Leader is null || waiting.Length == 0)
        {
            began = null;
            description = DescribeQuorum(quorum, options);
            return;
        }

        if (began?.Term != quorum.Term)
        {
            began = (quorum.Term, now);
        }

        TimeSpan waited = now - began.Value.At;
        bool endsEarly = waited < options.UnconfirmedWait + ElectionTime && Array.TrueForAll(waiting, CanBeCompared);
        TimeSpan limit =
            endsEarly || (quorum.IsUnconfirmed && options.UnconfirmedWait > options.RestartWait)
                ? options.UnconfirmedWait
                : options.RestartWait;
        NodeList absent = unreachable.Where(node => Array.Exists(waiting, one => one.Replicas.Contains(node)));
        description = Describe(absent, waited < limit + ElectionTime ? limit - waited : null);

        bool CanBeCompared(PartitionImage partition) =>
            partition.Eligible.Without(unreachable) is not [var only]
            || (image.CleanRestarts.Nodes.Contains(only) && partition.Replicas.Without(unreachable).Count > 1);
    }

    private static string Describe(NodeList absent, TimeSpan? remaining) =>
        $"the restarted cluster is waiting for node {string.Join(" and node ", absent.Order())}, which may have newer data: "
        + (
            remaining is { } time
                ? $"start it, or wait about {Math.Max(1, (long)Math.Ceiling(time.TotalSeconds))} s until writes resume without it"
                : "start it, because no running replica is known to have every committed message"
        );
}
