using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Cluster.TestCluster;

namespace GoQueue.Metadata.Tests.Cluster;

/// <summary>
/// Enumerates the logs of up to two records on three replicas, of which one has a bad disk, and every set of replicas that has returned.
/// A log is a string with the epoch of each record.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class LogEnumerationTests
{
    private static readonly string[] Logs = ["", "0", "1", "00", "01", "11"];
    private static readonly bool[] Booleans = [false, true];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void L7_a_verified_leader_has_every_committed_record(int eligible)
    {
        TestCluster cluster = Of(3);
        cluster.Create(1, Nodes(0, 1, 2), minInSync: 2);
        cluster.StopAll();
        NodeList candidates = Nodes([.. Enumerable.Range(0, eligible)]);
        PartitionImage partition = cluster.Partition() with
        {
            Leader = null,
            InSync = NodeList.Empty,
            EligibleLeaders = candidates,
            Unverified = candidates,
            LeaderEpoch = new(2),
        };
        HashSet<ComparisonOutcome> seen = [];
        foreach ((string committed, int bad, Disk[] disks) in Clusters(eligible))
        {
            foreach (
                (int returned, bool isOver) in Enumerable.Range(1, 7).SelectMany(static _ => Booleans, static (set, over) => (set, over))
            )
            {
                Dictionary<NodeId, Disk> reported = Enumerable
                    .Range(0, 3)
                    .Where(i => (returned >> i & 1) == 1)
                    .ToDictionary(Node, i => disks[i]);
                (ComparisonOutcome outcome, PartitionChange? election) = LogComparison.Compare(
                    cluster.Topic(),
                    partition,
                    reported.ToDictionary(static one => one.Key, static one => one.Value.Report),
                    new ComparisonWait(isOver)
                );
                seen.Add(outcome);
                bool hasSoundCandidate = eligible > 1 || bad > 0;
                bool isComplete =
                    election?.Leader is { } leader && reported[leader].Records.StartsWith(committed, StringComparison.Ordinal);
                if (hasSoundCandidate && (outcome == ComparisonOutcome.Verified || returned == 7) && !isComplete)
                {
                    Assert.Fail($"{outcome} elects '{election?.Leader}' without '{committed}' among {string.Join("; ", reported)}");
                }
            }
        }

        Assert.Superset(
            new HashSet<ComparisonOutcome> { ComparisonOutcome.AwaitsIntactLog, ComparisonOutcome.Verified, ComparisonOutcome.Unverified },
            seen
        );
    }

    /// <summary>A replica has a prefix of the last leader's log, or records of epoch 0 that it has not truncated yet.</summary>
    private static IEnumerable<(string Committed, int Bad, Disk[] Disks)> Clusters(int eligible) =>
        from leader in Logs
        from committed in Logs.Where(log => leader.StartsWith(log, StringComparison.Ordinal))
        let any = (
            from log in Logs
            where leader.StartsWith(log, StringComparison.Ordinal) || !log.Contains('1', StringComparison.Ordinal)
            from known in new[] { 0, log.AsSpan().CommonPrefixLength(committed) }.Distinct()
            select Disk.Of(log, known)
        ).ToArray()
        let inSync = Array.FindAll(any, disk => disk.Records.StartsWith(committed, StringComparison.Ordinal))
        let faulty = any.Concat(any.SelectMany(static disk => disk.Corruptions())).Append(new("", ReplicaLog.Unusable)).ToArray()
        from bad in Enumerable.Range(0, 3)
        let choices = Enumerable
            .Range(0, 3)
            .Select(i =>
                i == bad ? faulty
                : i < eligible ? inSync
                : any
            )
            .ToArray()
        from first in choices[0]
        from second in choices[1]
        from third in choices[2]
        select (committed, bad, new[] { first, second, third });

    /// <param name="Records">The readable prefix of the log.</param>
    private sealed record Disk(string Records, ReplicaLog Report)
    {
        public static Disk Of(string log, int committed) =>
            new(
                log,
                new(
                    new(log.Length),
                    new(committed),
                    Offset.None,
                    [
                        .. log.Index()
                            .DistinctBy(static one => one.Item)
                            .Select(static one => (new LeaderEpoch(one.Item - '0'), new Offset(one.Index))),
                    ]
                )
            );

        public IEnumerable<Disk> Corruptions() =>
            Enumerable
                .Range(0, Records.Length)
                .Select(at => new Disk(Records[..at], Report with { DamagedAt = new(at), ReadableEnd = new(at) }));
    }
}
