namespace GoQueue.History.Mutation;

/// <summary>
/// The mutations that invalidate a history. Each is applied only where its stated precondition makes it observable, so an undetected
/// mutation is a checker bug.
/// </summary>
public enum MutationKind
{
    /// <summary>A message acknowledged with acks=all (or committed) is taken out of every final read: L1, T3 or T6.</summary>
    DropAcknowledged,

    /// <summary>
    /// A delayed message that was accepted and never cancelled is taken out of every final read, and no consumer polled it: D2.
    /// </summary>
    DropDelayed,

    /// <summary>A message is taken out of the final read of one of several replicas: L14.</summary>
    DropFromReplica,

    /// <summary>What one of several replicas in sync serves ends before its last message: L14.</summary>
    ShortenReplica,

    /// <summary>The files of one of several replicas in sync lack the last batches: L14.</summary>
    ShortenFiles,

    /// <summary>Appends a duplicate of an idempotent producer's message on every replica: L5.</summary>
    Duplicate,

    /// <summary>Two acknowledged messages change places in every final read: L3 or L4.</summary>
    Swap,

    /// <summary>Two messages change places inside one poll: L8.</summary>
    SwapInPoll,

    /// <summary>The acknowledgement of a message that was read names another offset: L3 or L4.</summary>
    MoveAcknowledgement,

    /// <summary>
    /// Moves an acknowledged message to the end of another partition on every replica: L4, or L2 if a consumer had read it.
    /// </summary>
    MoveToPartition,

    /// <summary>Corrupts a body that was read: L7.</summary>
    DamageBody,

    /// <summary>Key, headers or time of a message that was read are not those sent: L7.</summary>
    ChangeDigest,

    /// <summary>Replaces a message that was read with one that was never sent: L7.</summary>
    Phantom,

    /// <summary>Adds a message of an aborted transaction to the final reads: T2.</summary>
    UnAbort,

    /// <summary>One message of a transaction of several, committed, is taken out of every final read: T3.</summary>
    Tear,

    /// <summary>Turns the acknowledgement of a message that was read into a rejection: L6.</summary>
    RefuseWhatIsThere,

    /// <summary>A message is left out of the middle of a poll: L8.</summary>
    SkipInPoll,

    /// <summary>A poll begins again with the last message of the poll before, with no seek between: L9.</summary>
    RepeatInPoll,

    /// <summary>Lowers an end offset to the offset of a message acknowledged before the request: L11.</summary>
    StaleEnd,

    /// <summary>Sets an end offset to one less than the same client received earlier: L12.</summary>
    EndGoesBack,

    /// <summary>A batch has other bytes on one of several replicas: L14.</summary>
    ChangeBatch,

    /// <summary>A partition that worked again after the healing does not: L15.</summary>
    Stuck,

    /// <summary>Changes a fetched committed offset to one that was never committed: O1 or O4.</summary>
    RegressCommit,

    /// <summary>Changes a setting that was read to a value that was never written: M5.</summary>
    ChangeSetting,

    /// <summary>Inverts a topic existence result that no concurrent or unknown operation could explain: M5.</summary>
    TurnExists,

    /// <summary>Redelivers a message after its ack was confirmed: Q2.</summary>
    DeliverAfterAck,

    /// <summary>A later delivery is counted as the first: Q5.</summary>
    CountTooLow,

    /// <summary>A later delivery is not marked: Q6.</summary>
    Unmark,

    /// <summary>A message is handed out with another priority: Q9.</summary>
    ChangePriority,

    /// <summary>A message of a queue that was never settled is gone from it: Q1.</summary>
    DropFromQueue,

    /// <summary>A delayed message was due long after it was read: D1.</summary>
    Early,

    /// <summary>The cancelling of a message that was delivered is confirmed: D4.</summary>
    CancelWhatIsThere,

    /// <summary>Another node leads the same epoch: M1.</summary>
    SecondLeader,

    /// <summary>The same version of the metadata is another state on one node: M4.</summary>
    OtherState,
}
