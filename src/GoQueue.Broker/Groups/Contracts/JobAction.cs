namespace GoQueue.Broker.Groups;

/// <summary>What an operator can do with a job. The values are part of the peer protocol.</summary>
public enum JobAction
{
    /// <summary>Only describes the job.</summary>
    None = 0,

    /// <summary>Ends the backoff or the snooze.</summary>
    Retry = 1,

    DeadLetter = 2,

    /// <summary>Settles the job without running it. A running job keeps its lease until its consumer stops.</summary>
    Cancel = 3,
}
