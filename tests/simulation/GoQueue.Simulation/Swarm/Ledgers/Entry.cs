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

    /// <summary>The end of a lease without a failure.</summary>
    Released,
    Extended,
    Rejected,
    DeadLettered,
    Retried,
    Cancelled,
    Purged,
    Skipped,
    Replayed,

    /// <summary>A lookup of the job.</summary>
    Reported,

    /// <summary>The observer has first seen that the group has settled the message.</summary>
    Observed,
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

    /// <summary>The number of a delivery, or the attempts of a dead letter.</summary>
    public int Attempt { get; init; }

    public bool IsSnooze { get; init; }

    /// <summary>For a request with a receipt, the poll that returned the receipt.</summary>
    public Call? Delivery { get; init; }

    /// <summary>The request itself, which differs from <see cref="Call"/> in a transaction.</summary>
    public Call Request
    {
        get => field ?? Call;
        init;
    }

    /// <summary>Whether a confirmed call may have left this message unchanged.</summary>
    public bool IsDoubtful { get; set; }

    public bool IsCertain => Call.IsConfirmed && !IsDoubtful;

    public bool Ends => Step is Step.Acknowledged or Step.Rejected or Step.DeadLettered or Step.Cancelled or Step.Purged or Step.Skipped;

    /// <summary>Whether a client has only looked at the message, or worked on it.</summary>
    public bool IsPassive => Step is Step.Delivered or Step.Processed or Step.Reported or Step.Observed;

    public override string ToString() =>
        $"{Call} {Group} {Step}{(IsDoubtful ? "?" : "")}{(IsTransactional ? " in a transaction" : "")} "
        + $"{State} {Text} {Until:#}{(Attempt > 0 ? $" attempt {Attempt}" : "")}";
}
