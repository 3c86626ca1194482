namespace GoQueue.Broker.Delayed;

/// <summary>What an operator can do with an existing schedule. The values are part of the peer protocol.</summary>
public enum ScheduleAction
{
    None = 0,

    /// <summary>Stops the runs until the schedule is resumed.</summary>
    Pause = 1,

    /// <summary>Continues with the next occurrence. The occurrences during the pause are skipped.</summary>
    Resume = 2,

    /// <summary>Publishes the message once, without changing the next run. Also works while the schedule is paused.</summary>
    Run = 3,
}
