using GoQueue.Core;

namespace GoQueue.Consensus.Core;

/// <summary>
/// The Raft protocol as used by the loop of <see cref="RaftMetadataLog"/>: its state, and a step function that turns an input into effects.
/// <see cref="RaftCore"/> is a pure state machine; an <see cref="IRaftEngine"/> has its own threads. Only the loop uses these members.
/// </summary>
internal interface IRaftCore
{
    RaftRole Role { get; }

    long Term { get; }

    HardState HardState { get; }

    /// <summary>The current leader; null if unknown.</summary>
    MemberId? Leader { get; }

    RaftLog Log { get; }

    /// <summary>The commit index.</summary>
    long Commit { get; }

    /// <summary>The highest index that is flushed on this member.</summary>
    long Durable { get; }

    /// <summary>This member's latest snapshot.</summary>
    RaftSnapshot? Snapshot { get; }

    /// <summary>The latest configuration in the log, committed or not.</summary>
    RaftConfiguration Configuration { get; }

    bool HasCommittedInTerm { get; }

    /// <summary>The end of the leader lease. Until then the leader acts as the controller.</summary>
    TimeSpan LeaseUntil { get; }

    ElectionTimeouts Timeouts { get; }

    /// <summary>The target of the leadership transfer in progress; null if there is none.</summary>
    MemberId? TransferTarget { get; }

    /// <summary>The error with which proposals are currently rejected; null if they are accepted.</summary>
    Error? ProposalError { get; }

    /// <summary>Returns the configuration in effect at <paramref name="index"/>, which must not be below the log's base index.</summary>
    RaftConfiguration ConfigurationAt(long index);

    /// <summary>
    /// Returns a member's replication progress. Null if this node is not the leader, or if the id is its own or not a member's.
    /// </summary>
    MemberProgress? ProgressOf(MemberId id);

    /// <summary>Returns true if the member is alive and its lag is small enough for it to vote without delaying commits.</summary>
    bool IsCaughtUp(MemberProgress peer);

    /// <summary>Returns null if the membership change is allowed now, or else the error.</summary>
    Error? Check(MembershipChange change);

    /// <summary>Processes one input and appends the resulting effects to the list.</summary>
    /// <param name="at">The time on the loop's monotonic clock.</param>
    void Step(RaftInput input, TimeSpan at, List<RaftEffect> into);
}

/// <summary>
/// A Raft implementation with its own threads. It requests a step (<see cref="RaftInput.TimerFired"/>) when it has work for the loop.
/// </summary>
internal interface IRaftEngine : IRaftCore
{
    /// <summary>Allows the engine to contact other members. Called after the first step, once the loop is running.</summary>
    void Begin();

    /// <summary>Replaces <see cref="RaftInput.Abstain"/>, and takes effect even while the disk blocks the loop. Thread-safe.</summary>
    void Abstain(bool abstains);

    /// <summary>Signals that the loop has stopped, and fails all work that is waiting for a step. May be called more than once.</summary>
    void End();

    /// <summary>Stops the engine's threads and closes its connections. Call after <see cref="End"/>.</summary>
    ValueTask StopAsync();
}
