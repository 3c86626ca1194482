namespace GoQueue.History.Events;

/// <summary>
/// What an event is about; <c>f</c> in the file. Names and values: <see cref="Operations"/> and docs/internals/testing/history.md.
/// </summary>
public enum Operation : byte
{
    // The partition log.
    Send,
    Poll,
    Assign,
    EndOffset,
    Transaction,
    InitProducer,

    // Consumer groups.
    Subscribe,
    Assignment,
    Commit,
    Committed,
    ResetOffsets,
    Heartbeat,
    Leave,

    // Queues: leases on messages.
    Receive,
    Ack,
    Nack,
    Reject,
    Extend,

    // Delayed messages.
    Schedule,
    Cancel,

    // Metadata as registers.
    Create,
    Delete,
    Exists,
    CasConfig,
    ReadConfig,

    // What the harness did and how far it got.
    Nemesis,
    Phase,
    Probe,

    // Final state and observations during the run.
    FinalRead,
    GroupOffsets,
    GroupState,
    QueueState,
    DelayedState,
    DeadLetters,
    Topics,
    Leader,
    Metadata,
    Raft,
    Audit,

    // Administration of queues.
    Purge,
    CancelJob,

    // Availability while a fault lasts.
    Lasting,
    Attempt,
}
