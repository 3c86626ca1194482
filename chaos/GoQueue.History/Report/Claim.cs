using GoQueue.History.Checking;
using GoQueue.History.Events;

namespace GoQueue.History.Report;

/// <summary>The status of a guarantee in a run.</summary>
public enum ClaimState : byte
{
    /// <summary>The run did not exercise the guarantee.</summary>
    NotTested,

    /// <summary>The run exercised the guarantee and found no violation.</summary>
    Held,

    Broken,
}

/// <summary>A guarantee from docs/reference/guarantees.md, and the anomalies that would violate it.</summary>
/// <param name="Anomalies">Ids of the catalog.</param>
public sealed record Claim(string Api, string Words, string NotClaimed, IReadOnlyList<string> Anomalies, Func<TrialReport, bool> IsUsed)
{
    /// <summary>The guarantees of all implemented features.</summary>
    public static IReadOnlyList<Claim> All { get; } =
    [
        new(
            "publish, acks=all",
            "With replication factor 3, min ISR 2 and flush mode flush, an acknowledged message survives any single-node fault and "
                + "a simultaneous power loss on all nodes. It keeps the offset that the response reported. If fewer replicas than the "
                + "minimum are in sync, the broker rejects the publish.",
            "Surviving the destruction of two nodes' disks, or corruption of the same range on every eligible replica.",
            ["L1", "L3", "L4", "L6", "L7", "L14", "M3"],
            static trial => trial.Traits.HasAcksAll
        ),
        new(
            "publish, acks=leader",
            "With replication factor 1, an acknowledged message survives a crash of the broker's process.",
            "Surviving a leader change, including one that follows a process crash. The next leader may lack the message.",
            ["L3", "L4", "L6", "L7"],
            static trial => trial.Traits.HasAcksLeader
        ),
        new(
            "idempotent publish",
            "Each message is stored at most once per partition and in order, across retries, leader changes and restarts.",
            "Duplicate detection after the producer has been idle for longer than producers.idle.",
            ["L5", "L10", "T11"],
            static trial => trial.Traits.HasIdempotentSends
        ),
        new(
            "fetch",
            "Consumers receive only committed messages, in offset order. The broker skips no message. Reading an offset again "
                + "returns the same bytes. A message that a consumer has read is never rolled back.",
            "Freshness: a follower can lag, but it serves only committed messages.",
            ["L2", "L3", "L7", "L8", "L9", "L12", "L13"],
            static trial => Ok(trial, Operation.Poll)
        ),
        new(
            "end offset",
            "The end offset is greater than the offset of every message acknowledged before the request.",
            "The high watermark in a fetch response can be stale: it is the value at the time the response was sent.",
            ["L11", "L12"],
            static trial => Ok(trial, Operation.EndOffset)
        ),
        new(
            "acknowledging a message in a shared group",
            "After a successful acknowledgement, the message is never redelivered to that group, even after a single-node fault. "
                + "The broker reports an expired or foreign receipt and ignores it. An unacknowledged message is redelivered or dead-"
                + "lettered.",
            "Exactly-once processing: a consumer can crash before it acknowledges, and leases are lost when the partition's leader "
                + "fails.",
            ["Q1", "Q2", "Q3", "Q4", "Q5", "Q6", "Q8", "Q9", "Q10", "Q12", "Q13", "Q14", "Q15", "Q16"],
            static trial => Ok(trial, Operation.Ack)
        ),
        new(
            "committing an offset",
            "The next owner of the partition starts at the latest acknowledged commit. A member that has lost the partition cannot "
                + "change the committed offset.",
            "-",
            ["O1", "O2", "O4", "O5"],
            static trial => Ok(trial, Operation.Commit)
        ),
        new(
            "partition assignment in an exclusive group",
            "Only one member at a time may read a partition and commit its offsets. The partition is reassigned only after its "
                + "owner has released it or has been evicted from the group.",
            "A paused process may not know that it was evicted. The broker rejects its commits, but cannot prevent its other side "
                + "effects.",
            ["O3", "O6"],
            static trial => Ok(trial, Operation.Subscribe)
        ),
        new(
            "topics and their settings",
            "Creating, altering and deleting topics are linearizable. A confirmed change survives the loss of a minority of the "
                + "nodes.",
            "-",
            ["M1", "M2", "M5", "M6"], // M4 and M7 need Raft internals that nodes do not expose, so only the simulator tests them.
            static trial => Ok(trial, Operation.Create) || Ok(trial, Operation.CasConfig)
        ),
        new(
            "recovery",
            "Within the time limit after the last fault, every partition accepts and delivers messages again without operator action. "
                + "Until then, health reports a problem.",
            "Availability while a majority of the nodes is down, or while a partition has fewer replicas than its minimum.",
            ["L15", "L16"],
            static trial => trial.Faults.Count > 0
        ),
        new(
            "availability during a lasting fault",
            "Within 15 s, the healthy and fully connected majority is ready and keeps one controller. It serves every partition for "
                + "which it has the minimum number of replicas, and health names the faulty node.",
            "Availability of a partition that lacks its minimum number of replicas, or through a faulty node.",
            ["A1", "A2", "A3", "A4"],
            static trial => trial.Verdict.Outages.Count > 0
        ),
        new(
            "any timeout",
            "A timeout means that the outcome is unknown. Retrying with the same producer is safe.",
            "-",
            ["L5", "L6"],
            static trial => trial.Verdict.Operations.Any(static count => count.Info > 0)
        ),
    ];

    public ClaimState StateIn(RunReport run)
    {
        bool isBroken = run.Trials.Any(trial =>
            IsUsed(trial) && trial.Verdict.Errors.Any(anomaly => Anomalies.Contains(anomaly.Definition.Id))
        );
        return isBroken ? ClaimState.Broken
            : run.Trials.Any(IsUsed) ? ClaimState.Held
            : ClaimState.NotTested;
    }

    private static bool Ok(TrialReport trial, Operation operation) =>
        trial.Verdict.Operations.Any(count => count.Operation == operation && count.Ok > 0);
}
