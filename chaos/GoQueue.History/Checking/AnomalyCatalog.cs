using static GoQueue.History.Checking.AnomalyLevel;

namespace GoQueue.History.Checking;

/// <summary>Every kind of anomaly, in words that a user of the broker understands.</summary>
public static class AnomalyCatalog
{
    public static IReadOnlyList<AnomalyDefinition> All { get; } =
    [
        new(
            "L1",
            "lost write",
            Error,
            "An acknowledged message, or one that a consumer read, is missing from the final read of its partition. Informational if "
                + "the producer did not use acks=all."
        ),
        new("L2", "vanished read", Error, "A consumer read a message at an offset where a later read found another message or none."),
        new(
            "L3",
            "inconsistent offset",
            Error,
            "Acknowledgements, reads or replicas show two different messages at one offset of a partition."
        ),
        new("L4", "wrong offset in an acknowledgement", Error, "A message is not at the offset that its acknowledgement reported."),
        new("L5", "duplicate", Error, "One message is stored at two offsets. Informational if its producer was not idempotent."),
        new("L6", "read of a rejected write", Error, "A message is in the log although its producer received a definite failure for it."),
        new(
            "L7",
            "phantom",
            Error,
            "A consumer read a message that no producer sent, or whose body, key, headers or timestamp differ from what was sent."
        ),
        new(
            "L8",
            "skip or rewind within one poll",
            Error,
            "Two consecutive messages in one poll response are not consecutive in the partition."
        ),
        new(
            "L9",
            "skip or rewind between polls",
            Error,
            "A poll does not continue where the previous poll ended. Informational across a rebalance."
        ),
        new(
            "L10",
            "producer order violated",
            Error,
            "Two acknowledged messages of one producer are stored in the opposite order from the one in which they were sent. "
                + "Informational if producers are not ordered or did not use acks=all."
        ),
        new(
            "L11",
            "stale end offset",
            Error,
            "An end offset that was requested after an acknowledgement does not include the acknowledged message."
        ),
        new(
            "L12",
            "watermark regression",
            Error,
            "The high watermark, last stable offset or log start offset that one client observed decreased."
        ),
        new(
            "L13",
            "wrong retention or compaction",
            Error,
            "The newest message of a key is missing, a record was deleted too early, a deleted key reappeared, or offsets were "
                + "renumbered."
        ),
        new(
            "L14",
            "replicas differ",
            Error,
            "After the faults were healed, two replicas differ below the high watermark, or an in-sync replica ends below it."
        ),
        new("L15", "stuck", Error, "A partition does not accept and deliver messages within the time limit after the last fault."),
        new(
            "L16",
            "false health",
            Error,
            "A node reports a healthy cluster although clients have been unable to write to a partition for 15 s."
        ),
        new(
            "O1",
            "lost commit",
            Error,
            "No order of the commits explains the committed offset that was read: an acknowledged commit was lost or undone."
        ),
        new("O2", "zombie commit", Error, "A member's commit was accepted after a later owner of the partition had started reading."),
        new(
            "O3",
            "double assignment",
            Error,
            "Two members of one generation were assigned the same partition, or a member was assigned a partition before its live "
                + "previous owner had released it."
        ),
        new(
            "O4",
            "over-commit",
            Error,
            "A group's committed offset is higher than anything that its members committed or read, or it skips a message that no "
                + "committing member received."
        ),
        new("O5", "replay below the commit", Error, "A member received a start offset, or messages, below an acknowledged commit."),
        new("O6", "orphan partition", Error, "In a group that has members, a partition has no owner for longer than the time limit."),
        new(
            "T1",
            "write cycle (G0)",
            Information,
            "The writes of several transactions interleave in a cycle. This is allowed, so it is always informational."
        ),
        new("T2", "aborted read (G1a)", Error, "A read-committed consumer received a message of an aborted transaction."),
        new(
            "T3",
            "torn transaction (G1b)",
            Error,
            "At the end of the run, some messages or offsets of a transaction are visible and others are not."
        ),
        new(
            "T4",
            "circular flow (G1c)",
            Error,
            "Transactions read from each other in a cycle, which may include real-time order. Informational if the cycle depends on "
                + "the order of writes."
        ),
        new(
            "T5",
            "read before the commit",
            Error,
            "A read-committed consumer received a message before the commit of its transaction was requested."
        ),
        new("T6", "lost commit of a transaction", Error, "A transaction was committed, but none of its effects are visible."),
        new(
            "T7",
            "contamination of the next transaction",
            Error,
            "A message of one transaction took effect in a later transaction of the same producer."
        ),
        new("T8", "zombie write", Error, "A write was acknowledged, or became visible, after its producer had been fenced."),
        new(
            "T9",
            "broken pipeline",
            Error,
            "An input of a consume-transform-produce pipeline has no committed output or several, or the committed offset disagrees "
                + "with the outputs."
        ),
        new("T10", "hanging transaction", Error, "The last stable offset does not advance for longer than any transaction may stay open."),
        new("T11", "sequence error", Error, "An idempotent producer that skipped no sequence number received a sequence error."),
        new(
            "Q1",
            "lost queue message",
            Error,
            "A message whose publish was acknowledged was never settled, or was rejected by a consumer, and is neither in the queue "
                + "nor dead-lettered."
        ),
        new("Q2", "redelivery after an ack", Error, "A message was delivered by a call that started after its ack had been confirmed."),
        new(
            "Q3",
            "concurrent leases",
            Error,
            "Two consumers held unexpired leases on the same message. Informational across a leader change if leases do not survive "
                + "leader changes."
        ),
        new(
            "Q4",
            "stale receipt accepted",
            Error,
            "An expired or superseded receipt settled its message. A standard SQS queue allows this."
        ),
        new(
            "Q5",
            "wrong delivery count",
            Error,
            "A delivery count is lower than the actual number of deliveries or above the maximum, or a message exists in two places. "
                + "Informational across a leader change if counts do not survive leader changes, and if duplicate dead letters are allowed."
        ),
        new(
            "Q6",
            "unmarked redelivery",
            Error,
            "A redelivery was not marked as a redelivery. Informational across a leader change if counts do not survive leader "
                + "changes."
        ),
        new(
            "Q7",
            "key order violated in a queue",
            Error,
            "A message was delivered while an earlier message with the same key was not settled."
        ),
        new(
            "Q8",
            "stuck message",
            Error,
            "An unsettled message was not delivered within the time limit, either initially or after its lease expired."
        ),
        new(
            "Q9",
            "priority violated",
            Error,
            "A message was delivered with a different priority than it was published with, or later messages of the same priority "
                + "repeatedly overtook it."
        ),
        new(
            "Q10",
            "starved priority",
            Error,
            "Messages of one priority were not delivered for longer than the time limit while other messages of their partition were. "
                + "Informational across a leader change, which restarts the wait."
        ),
        new(
            "Q11",
            "wrong redrive",
            Error,
            "A group received a redriven message that it had not dead-lettered, received two copies of one dead letter, or received none."
        ),
        new(
            "Q12",
            "purged message delivered",
            Error,
            "A message that was accepted before a purge began was delivered after the purge had succeeded."
        ),
        new("Q13", "filtered message delivered", Error, "A group received a message that does not match its filter."),
        new("Q14", "limit exceeded", Error, "A group, or one of its keys, exceeded its rate limit or its concurrency limit."),
        new(
            "Q15",
            "message waits while workers poll",
            Error,
            "Polls returned nothing for longer than the time limit, although a message was deliverable and no fault was active."
        ),
        new(
            "Q16",
            "attempt without a delivery",
            Error,
            "A message was dead-lettered for failed attempts, although fewer responses can have contained it."
        ),
        new(
            "Q17",
            "cancelled job delivered",
            Error,
            "A job was delivered by a receive that began after the job's cancellation had succeeded."
        ),
        new("D1", "early", Error, "A delayed message became visible before its due time."),
        new("D2", "lost delayed message", Error, "A delayed message was accepted and is due, but was never delivered."),
        new(
            "D3",
            "duplicate delayed message",
            Error,
            "A delayed message became visible twice. Informational if the run does not guarantee exactly-once visibility."
        ),
        new("D4", "cancel ignored", Error, "A delayed message was delivered although its cancellation was confirmed."),
        new("D5", "late", Error, "A delayed message was still not visible long after its due time, although the cluster was healthy."),
        new(
            "D6",
            "delayed message order violated",
            Error,
            "Messages with the same key and the same due time were not delivered in publish order."
        ),
        new(
            "M1",
            "two leaders",
            Error,
            "Two nodes were leader in the same epoch of a partition, or in the same term of the metadata quorum."
        ),
        new("M2", "epoch regression", Error, "A leader epoch or a node's metadata version decreased."),
        new(
            "M3",
            "leader not eligible",
            Error,
            "A replica that may lack committed messages was elected leader, without permission or without an entry in the audit log."
        ),
        new(
            "M4",
            "metadata log differs",
            Error,
            "Two nodes hold different entries at the same log index, a node voted twice in one term, or the same log position "
                + "produced different states."
        ),
        new(
            "M5",
            "metadata not linearizable",
            Error,
            "No sequential order explains the observed topic creations, deletions and settings changes."
        ),
        new("M6", "topic reappeared or vanished", Error, "A deleted topic exists again, or a topic that no client deleted is missing."),
        new(
            "M7",
            "disjoint quorums",
            Error,
            "Two successive quorum configurations allow disjoint majorities, or a removed node was still counted."
        ),
        new(
            "A1",
            "unstable core",
            Error,
            "More than 15 s after the start of a lasting fault, a node of the core is unready, or the controller is missing or changes."
        ),
        new(
            "A2",
            "servable partition unavailable",
            Error,
            "More than 15 s after the start of a lasting fault, an operation fails although it needs only servable partitions."
        ),
        new(
            "A3",
            "blocked by another partition",
            Error,
            "More than 15 s after the start of a lasting fault, an operation on several partitions fails or waits instead "
                + "of using the servable ones."
        ),
        new(
            "A4",
            "fault not named",
            Error,
            "More than 15 s after the start of a lasting fault, health does not name a node outside the core."
        ),
    ];

    private static readonly Dictionary<string, AnomalyDefinition> ById = All.ToDictionary(
        static definition => definition.Id,
        StringComparer.Ordinal
    );

    public static AnomalyDefinition Find(string id) => ById[id];
}
