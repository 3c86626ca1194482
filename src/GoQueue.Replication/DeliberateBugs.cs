using System.Diagnostics.CodeAnalysis;

namespace GoQueue.Replication;

/// <summary>
/// Bugs that tests inject to prove that the checkers detect them (docs/internals/anomalies.md). Only a friend assembly can set them, and
/// only if the host enables <see cref="GoQueue.Core.DeliberateBugSwitch"/>. Broker configuration cannot enable them (ADR 0015).
/// </summary>
[Flags]
[SuppressMessage("Usage", "CA2217", Justification = "The analyzer does not accept the sign bit as a flag.")]
public enum DeliberateBugs : long
{
    None = 0,

    /// <summary>Counts appended bytes as durable before the flush.</summary>
    AckBeforeFlush = 1 << 0,

    /// <summary>The leader's own log alone moves the high watermark.</summary>
    AckBeforeReplication = 1 << 1,

    /// <summary>Readers see everything appended.</summary>
    ServeAboveHighWatermark = 1 << 2,

    /// <summary>A new follower truncates to its high watermark instead of using the leader's epochs (the bug before KIP-101).</summary>
    TruncateToHighWatermark = 1 << 3,

    /// <summary>A follower stops after one round of epoch truncation (KIP-101 without KIP-279).</summary>
    OneRoundOfEpochTruncation = 1 << 4,

    /// <summary>What a follower fetched before its last registration still counts.</summary>
    CountStaleBrokerEpoch = 1 << 5,

    /// <summary>A new leader begins with an empty producer table.</summary>
    ForgetProducerState = 1 << 6,

    /// <summary>A leader reports a new log start before its possible successors have promised it.</summary>
    TellOwnStart = 1 << 7,

    /// <summary>A new leader keeps a group's committed offset but loses the ranges settled above it.</summary>
    ForgetSettledMessages = 1 << 8,

    /// <summary>A group's coordinator gives a partition to its next member without waiting for the one that has it.</summary>
    GrantBeforeRevoked = 1 << 9,

    /// <summary>Delayed messages are due by whatever the wall clock says.</summary>
    TrustWallClock = 1 << 10,

    /// <summary>Due messages are delivered twice: first without and then with removal from the schedule.</summary>
    DeliverTwice = 1 << 11,

    /// <summary>A transaction writes to a partition without registering it with the coordinator.</summary>
    SkipPartitionCheck = 1 << 12,

    /// <summary>A topic's first partition acknowledges transaction markers without writing them.</summary>
    LoseMarker = 1 << 13,

    /// <summary>A new leader knows of no aborted transaction from before.</summary>
    ForgetAborted = 1 << 14,

    /// <summary>A new leader knows no message id from before.</summary>
    ForgetMessageIds = 1 << 16,

    /// <summary>Order-preserving groups start an added partition before finishing its parent.</summary>
    PassOverParents = 1 << 17,

    /// <summary>Every group receives the messages that were redriven for one group.</summary>
    RedriveToAllGroups = 1 << 18,

    /// <summary>A new leader does not restore durable leases.</summary>
    ForgetDurableLeases = 1 << 20,

    /// <summary>Retention by acknowledgement deletes up to a group's last settled message instead of its first unsettled one.</summary>
    DeleteUnsettled = 1 << 21,

    /// <summary>A purge leaves the delayed messages.</summary>
    PurgeKeepsDelayed = 1 << 22,

    /// <summary>A leader evicts segments as soon as their upload has started.</summary>
    EvictBeforeCommit = 1 << 23,

    /// <summary>Reads from the object store ignore the aborted transactions in the range's footer.</summary>
    IgnoreAbortedRanges = 1 << 24,

    /// <summary>A new leader does not apply a group's filter.</summary>
    ForgetFilter = 1 << 25,

    /// <summary>A new leader leases messages without permits from the group's coordinator.</summary>
    SkipPermits = 1 << 26,

    /// <summary>A backup ends each partition at its high watermark, even after a commit that other partitions lack.</summary>
    IgnoreCut = 1 << 27,

    /// <summary>The first restarted replica to report its log is elected without a second log.</summary>
    ElectFirstToReturn = 1 << 15,

    /// <summary>A node whose disk hangs keeps its partitions.</summary>
    IgnoreStalledDisk = 1 << 19,

    /// <summary>A leader does not report a due redelivery to the nodes whose polls wait.</summary>
    HideDueRetries = 1 << 29,

    /// <summary>A lease whose response was lost is not released, and its expiry counts as a failed attempt.</summary>
    ChargeLostLeases = 1 << 30,

    /// <summary>The task that requeues the messages of expired leases throws.</summary>
    ThrowAfterExpiry = 1 << 28,

    /// <summary>A commit from before a poll confirms the leadership for that poll.</summary>
    TrustOldCommit = 1L << 31,

    /// <summary>A replica frees released messages before the release and a snapshot are committed.</summary>
    FreeBeforeCommit = 1L << 32,

    /// <summary>A follower derives its state from a log whose released records are missing.</summary>
    ReplayFreedLog = 1L << 33,

    /// <summary>A replacing job leaves the waiting run of its id in the queue.</summary>
    KeepReplacedRun = 1L << 34,
}
