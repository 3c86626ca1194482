namespace GoQueue.Simulation.Swarm.Ledgers;

internal enum Step
{
    Delivered,

    /// <summary>The client's own statement. In a transaction, it holds only with the commit.</summary>
    Processed,

    /// <summary>An acknowledgement, or an offset commit after the processing.</summary>
    Acknowledged,

    /// <summary>A nack or a snooze.</summary>
    Failed,

    /// <summary>A release or an extension of the lease.</summary>
    Released,
    Rejected,
    DeadLettered,
    Retried,
    Cancelled,
    Purged,
    Skipped,
    Replayed,

    /// <summary>A lookup of the job.</summary>
    Reported,
}

/// <summary>One event of one message in one group.</summary>
internal sealed record Entry(string Group, Step Step, Call Call)
{
    /// <summary>The consumer of a delivery, the reason of a failure, or the result of a job.</summary>
    public string? Text { get; init; }

    /// <summary>The end of a lease or of a backoff.</summary>
    public double Until { get; init; }

    /// <summary>The reported state of a job.</summary>
    public string? State { get; init; }

    public bool IsTransactional { get; init; }

    /// <summary>Whether the leader had only a copy of the message in memory, which a leader change loses.</summary>
    public bool IsOfCopy { get; init; }

    /// <summary>Whether a confirmed call may have left this message unchanged.</summary>
    public bool IsDoubtful { get; init; }

    public bool IsCertain => Call.IsConfirmed && !IsDoubtful;

    public bool Ends => Step is Step.Acknowledged or Step.Rejected or Step.DeadLettered or Step.Cancelled or Step.Purged or Step.Skipped;

    public override string ToString() =>
        $"{Call} {Group} {Step}{(IsDoubtful ? "?" : "")}{(IsTransactional ? " in a transaction" : "")} {State} {Text} {Until:#}";
}
