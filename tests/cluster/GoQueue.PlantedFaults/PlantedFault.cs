namespace GoQueue.PlantedFaults;

/// <summary>
/// What a broker does wrong now and then before its clients, whatever goes on behind. Ids are those of docs/internals/anomalies.md.
/// </summary>
public enum PlantedFault
{
    /// <summary>Everything is passed on as it is.</summary>
    None = 0,

    /// <summary>A message that is stored is refused, as if nothing had been written (L6).</summary>
    RefuseStored,

    /// <summary>A byte of a body is another one, and the checksum of the batch is right (L7).</summary>
    AlterBody,

    /// <summary>Two neighbouring batches of one answer stand in the wrong order (L8).</summary>
    SwapBatches,

    /// <summary>A batch in the middle of an answer is left out (L8).</summary>
    LeaveOutInside,

    /// <summary>The batch that a reader has to go on with is left out (L9).</summary>
    LeaveOutFirst,

    /// <summary>A batch is acknowledged where the batch before of the same producer stands (L10; with it L3 and L4).</summary>
    AckEarlier,

    /// <summary>The end of a partition is told as it was some questions ago (L11).</summary>
    StaleEnd,

    /// <summary>The end of a partition is told some messages lower than it is (L12; with it L11).</summary>
    EndGoesBack,

    /// <summary>
    /// All but the newest records of a partition are treated as if retention had removed them, whatever its settings say (L13).
    /// </summary>
    ForgetOldRecords,

    /// <summary>
    /// Once the first partition of a topic holds some records, nothing more that is published to it is answered with success (L15).
    /// </summary>
    NeverAcknowledge,

    /// <summary>A reader is given the records of another partition (L3, L5).</summary>
    ReadNeighbour,

    /// <summary>A poll of a group settles what it found, and brings nothing (Q1).</summary>
    SettleUnseen,

    /// <summary>What a consumer has leased is handed out to the next one as well (Q3).</summary>
    LeaseTwice,

    /// <summary>A receipt that is no longer good settles its message all the same (Q4).</summary>
    AcceptOldReceipt,

    /// <summary>Every delivery of a message is called the first (Q5, Q6).</summary>
    ForgetAttempts,

    /// <summary>A message that its consumer returned stays leased for hours (Q8).</summary>
    HoldReturned,

    /// <summary>
    /// The first message of each partition is left out of an answer, and stays leased: what is behind it overtakes it (Q7 where the order
    /// of keys is kept).
    /// </summary>
    PassOverFirst,

    /// <summary>A message is delivered with another priority than it was published with (Q9).</summary>
    MixPriorities,

    /// <summary>Messages of the lowest priority are leased for hours and never shown (Q10).</summary>
    StarveBackground,

    /// <summary>What a poll brings to a member is committed before the member has worked on it (O4).</summary>
    CommitCurrentPoll,

    /// <summary>A commit is answered, and nothing is stored (O1, O5).</summary>
    DropCommit,

    /// <summary>The commit of a member that lost the partition is answered like any other (O2).</summary>
    AcceptOldCommit,

    /// <summary>Nobody is told that he has the first partition of a topic (O6).</summary>
    HidePartition,

    /// <summary>A reader of committed messages is given those of aborted transactions (T2).</summary>
    ReadAborted,

    /// <summary>A reader of committed messages is given what is behind the last stable offset (T5; with it T2).</summary>
    ReadOpen,

    /// <summary>
    /// The end of a transaction does not raise the epoch of its producer: what comes late from one is taken for a part of the next (T7,
    /// seen as L5, L6 or T2).
    /// </summary>
    KeepEpoch,

    /// <summary>An acknowledgement that belongs to a transaction takes effect at once, whatever becomes of that (T9).</summary>
    SettleAtOnce,

    /// <summary>A delayed message is accepted, and taken off the schedule (D2).</summary>
    LoseDelayed,

    /// <summary>
    /// A cancellation is answered, and carried out shortly before the message is due: what a node has not done when it dies is forgotten
    /// (D4).
    /// </summary>
    ForgetCancel,

    /// <summary>A handle falls back to its message id once the dead letter of its job is gone (W4).</summary>
    FollowMessageId,
}
