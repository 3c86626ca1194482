using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>Elects a leader among restarted replicas by comparing their logs (L7, docs/adr/0070). Pure.</summary>
/// <remarks>
/// Every eligible replica had all committed records when it stopped, and at most one disk has lost data since. One of any two eligible
/// replicas is therefore sound, and a log that covers both has every committed record.
/// </remarks>
public static class LogComparison
{
    /// <summary>Returns true if the partition is offline and a running replica is waiting to be verified.</summary>
    public static bool IsDue(PartitionImage partition, ClusterView view) =>
        partition.Leader is null && partition.Unverified.Any(view.MayLead);

    /// <summary>
    /// Returns true for a candidate, and for a replica that is out of sync. An orderly stop of all nodes removes sound replicas from the
    /// ISR, and such a replica can prove that a candidate is an older copy.
    /// </summary>
    public static bool NeedsLogOf(PartitionImage partition, NodeId node) =>
        partition.Unverified.Contains(node) || (partition.Replicas.Contains(node) && !partition.Eligible.Contains(node));

    /// <summary>Returns the election, or null if the partition must wait for another replica.</summary>
    public static PartitionChange? Elect(
        TopicImage topic,
        PartitionImage partition,
        IReadOnlyDictionary<NodeId, ReplicaLog> logs,
        ComparisonWait wait
    ) => Compare(topic, partition, logs, wait).Election;

    /// <param name="logs">The logs that replicas reported in their current broker epochs. A replica that is not eligible is only a witness.</param>
    public static (ComparisonOutcome Outcome, PartitionChange? Election) Compare(
        TopicImage topic,
        PartitionImage partition,
        IReadOnlyDictionary<NodeId, ReplicaLog> logs,
        ComparisonWait wait
    )
    {
        // No checksum covers the epoch of a batch. A log with an epoch that no election can exceed could never lead. It is corrupt, unless
        // another log or lost metadata explains that epoch.
        long highest = (long)partition.LeaderEpoch.Value + PartitionChange.EpochGap;
        if (!wait.IsMetadataUnconfirmed && logs.Where(one => one.Value.LatestEpoch.Value > highest).ToArray() is [var faulty])
        {
            logs = new Dictionary<NodeId, ReplicaLog>(logs)
            {
                [faulty.Key] = faulty.Value with { DamagedAt = faulty.Value.Epochs[^1].Start },
            };
        }

        NodeList eligible = partition.Eligible;
        NodeList reported = eligible.Where(logs.ContainsKey);
        bool isComplete = reported.Count == eligible.Count;
        NodeList witnesses = partition.Replicas.Where(node =>
            logs.TryGetValue(node, out ReplicaLog? log) && (!eligible.Contains(node) || !log.DamagedAt.IsNone)
        );
        bool isSole = eligible.Count == 1;
        NodeList intact = reported.Where(node =>
            logs[node].DamagedAt.IsNone && !witnesses.Any(other => IsWorse(logs[node], logs[other], isSole))
        );
        NodeList candidates = intact.Count > 0 ? intact : reported.Where(node => !logs[node].End.IsNone);
        bool mayBeUnclean = wait.IsOver && topic.Settings.UncleanLeaderElection;
        if (candidates.Count == 0 || (intact.Count == 0 && !isComplete && !mayBeUnclean))
        {
            return (ComparisonOutcome.AwaitsIntactLog, null);
        }

        if (!isComplete && wait.NeedsAllReplicas)
        {
            return (ComparisonOutcome.AwaitsAllEligible, null);
        }

        // An orderly stop of all nodes leaves few eligible replicas. One that is provably no older copy needs only a witness.
        bool isAttested =
            !wait.NeedsAllReplicas
            && reported is [var only]
            && intact.Count == 1
            && logs[only].HasRestartedCleanly
            && witnesses.Any(node => logs[node].DamagedAt.IsNone && logs[node].Committed <= logs[only].End);

        // A sole eligible replica can only be compared with the replicas that are out of sync.
        bool haveAllReported = partition.Replicas.All(logs.ContainsKey);
        if (isSole && !wait.IsOver && !haveAllReported && !isAttested)
        {
            return (ComparisonOutcome.AwaitsWitnesses, null);
        }

        // An out-of-sync replica loses less than eligible ones that have all proved to be corrupt or older copies.
        NodeList longer = witnesses.Where(node =>
            logs[node].DamagedAt.IsNone && candidates.All(other => IsWorse(logs[other], logs[node], isSole))
        );
        bool isUnclean = (mayBeUnclean || isComplete) && longer.Count > 0;
        candidates = isUnclean ? longer : candidates;

        // The first of several equal logs wins, which is the most preferred replica.
        NodeId winner = candidates.MaxBy(node =>
            (logs[node].DamagedAt.Value, logs[node].LatestEpoch.Value, logs[node].End.Value, logs[node].Start.Value)
        );
        ReplicaLog best = logs[winner];

        // A log of the last led epoch needs no proof: records that diverge from it were never committed.
        bool isLatest = best.LatestEpoch.Value >= partition.LeaderEpoch.Value - 1;
        bool isConclusive =
            isAttested
            || (isSole && haveAllReported)
            || (intact.Count > 0 && reported.Count > 1 && (isLatest || intact.All(node => node == winner || best.Covers(logs[node]))));
        if (!isConclusive && !isComplete && !wait.IsOver)
        {
            return (ComparisonOutcome.AwaitsSecondLog, null);
        }

        Invariant.Check(isUnclean != eligible.Contains(winner), "exactly the winner of an unclean election is not eligible");
        Invariant.Check(intact.Count == 0 || best.DamagedAt.IsNone, "a corrupt log never wins against an intact one");
        Invariant.Check(
            isSole || reported.Count > 1 || isAttested || (wait.IsOver && !isConclusive),
            "one of several eligible logs proves nothing"
        );
        PartitionChange election = new()
        {
            Partition = new TopicPartition(topic.Id, partition.Index),
            Expected = partition.PartitionEpoch,
            Leader = winner,
            InSync = NodeList.Of(winner),
            Distrusted = (intact.Count > 0 ? reported.Without(intact) : eligible).Without(winner),
            Verification = isConclusive ? Verification.Compared : Verification.Inconclusive,
            SkipsEpochs = wait.IsMetadataUnconfirmed || reported.With(winner).Any(node => logs[node].LatestEpoch >= partition.LeaderEpoch),
        };
        return isUnclean
            ? (
                ComparisonOutcome.Unclean,
                election with
                {
                    Election = ElectionKind.Unclean,
                    Distrusted = NodeList.Empty,
                    Verification = Verification.None,
                }
            )
            : (isConclusive ? ComparisonOutcome.Verified : ComparisonOutcome.Unverified, election);
    }

    /// <summary>Compares a candidate with a log that is not a candidate itself.</summary>
    /// <param name="isSole">Whether no second candidate exists. Of two candidates, one is sound.</param>
    private static bool IsWorse(ReplicaLog log, ReplicaLog other, bool isSole)
    {
        bool isEarlier = log.LatestEpoch <= other.LatestEpoch;
        if (isEarlier && log.End < other.Committed)
        {
            return true;
        }

        // A follower learns last that its newest records are committed. If they are not, its log still has every committed record.
        bool mayLackRecords = isSole && isEarlier && !log.Covers(other);
        bool isFaulty = !log.DamagedAt.IsNone || (isSole && log.Start < other.Start);
        return other.DamagedAt.IsNone && (mayLackRecords || (isFaulty && other.Covers(log with { End = log.ReadableEnd })));
    }
}

/// <summary>How long a partition has waited for its replicas.</summary>
/// <param name="IsOver">A replica may now lead without a second log.</param>
/// <param name="IsMetadataUnconfirmed">The metadata may lack changes, so a replica that is listed as eligible may not be.</param>
/// <param name="NeedsAllReplicas">Two logs are not enough yet, because the metadata is unconfirmed.</param>
public readonly record struct ComparisonWait(bool IsOver, bool IsMetadataUnconfirmed = false, bool NeedsAllReplicas = false);
