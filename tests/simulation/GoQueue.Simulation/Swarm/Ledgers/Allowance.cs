namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>The exceptions from the rules. docs/internals/testing/swarm.md states each one with its precedent.</summary>
internal enum Allowance
{
    QueueRetention,
    LateReceipt,
    KafkaLossCount,
    KafkaWithoutOffsets,
    KafkaReadsAll,
    KafkaPosition,
    EstimatedLosses,
    CountBeforeUpgrade,
    DecidedDeletion,
    PollAfterRelease,
    CommitAtNewLeader,
    CommitAfterExpiry,
    PassedNack,
    VolatileLeases,
    MemberLeases,
    ExtraBurst,
    ReplicaCompaction,
    FailedWithoutCopy,
    MovedDelay,
    AfterBackup,
    RestoredExpiry,
    RunsAfterReset,
    UniqueBesideShared,
    FormerObserver,
    GroupDuringCancellation,
}

internal static class Allowances
{
    /// <summary>Names the exception that a condition grants.</summary>
    public static bool If(this Allowance allowance, bool condition) => condition && Enum.IsDefined(allowance);
}
