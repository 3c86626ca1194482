namespace GoQueue.EntityFrameworkCore;

/// <summary>Options of the outbox relay.</summary>
public sealed class OutboxOptions
{
    /// <summary>Whether this process publishes. Default true; false leaves the messages to the relay of another process.</summary>
    public bool RunRelay { get; set; } = true;

    /// <summary>The maximum number of messages that the relay reads in one query. Default 200; 1 to 1000.</summary>
    public int BatchSize { get; set; } = 200;

    /// <summary>How often an idle relay checks for messages, and a standby checks the lease. Default 1 s.</summary>
    public TimeSpan PollInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The time after which another instance replaces a crashed relay. Default 15 s; at least 1 s.</summary>
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The wait after a failed publish or database query. Default 5 s.</summary>
    public TimeSpan RetryBackoff { get; set; } = TimeSpan.FromSeconds(5);
}
