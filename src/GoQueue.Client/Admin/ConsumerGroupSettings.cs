namespace GoQueue.Client;

/// <summary>The settings of a declared group. For a null or empty delivery setting, the setting of each topic applies.</summary>
public sealed record ConsumerGroupSettings
{
    /// <summary>The topics of the group. <c>*</c> matches any characters and includes topics created later.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>The lease duration (visibility timeout) in a shared group; at most 12 hours.</summary>
    public TimeSpan? Visibility { get; init; }

    /// <summary>
    /// The number of failed deliveries after which a message is dead-lettered, 1 to 1000. With a <see cref="RetrySchedule"/>, the default
    /// is the number of delays plus 1.
    /// </summary>
    public int? MaxAttempts { get; init; }

    /// <summary>The delay after the first, second and each later failure; at most 7 days each. The last delay repeats.</summary>
    public IReadOnlyList<TimeSpan> RetrySchedule { get; init; } = [];

    /// <summary>False discards messages that have finally failed instead of dead-lettering them.</summary>
    public bool? DeadLetter { get; init; }

    /// <summary>
    /// The dead-letter topic, which the broker creates on first use. Must end with <c>.dlq</c>. Default <c>TOPIC.dlq</c>.
    /// </summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>
    /// Whether the leases of a shared group survive a leader failover. Each poll and lease extension then waits for a replicated write.
    /// Default false, or true in a <see cref="JobQueue"/>.
    /// </summary>
    public bool? DurableLeases { get; init; }

    /// <summary>A CEL expression over key, headers and priority, such as <c>headers.region == "de"</c>, that selects messages.</summary>
    public string? Filter { get; init; }

    /// <summary>The limit on deliveries across all consumers, such as <c>100/s</c>, <c>30/m</c> or <c>5/10s</c>.</summary>
    public string? Rate { get; init; }

    /// <summary>The limit on leased messages across all consumers of a shared group.</summary>
    public int? Concurrency { get; init; }

    /// <summary>The limit on deliveries for each message key in a shared group, such as <c>2/s</c>.</summary>
    public string? KeyRate { get; init; }

    /// <summary>The limit on leased messages for each message key in a shared group.</summary>
    public int? KeyConcurrency { get; init; }

    /// <summary>How many deliveries <see cref="Rate"/> saves up while consumers are idle or late. Default: those of 100 ms.</summary>
    public int? Burst { get; init; }

    /// <summary>How many deliveries <see cref="KeyRate"/> saves up for each key. Default: those of 100 ms.</summary>
    public int? KeyBurst { get; init; }

    /// <summary>
    /// Whether an omitted <see cref="RetrySchedule"/> or <see cref="DurableLeases"/> takes the default of a job queue. Creating a queue
    /// sets this mark, and a declaration with null keeps it. The mark does not keep retention from deleting the jobs of an ordinary topic;
    /// use <see cref="GoQueueJobs.CreateQueueAsync"/> for that.
    /// </summary>
    public bool? JobQueue { get; init; }

    /// <summary>Whether the group only watches jobs, so that it never counts for the uniqueness of a job. Default false.</summary>
    public bool? Observer { get; init; }

    /// <summary>
    /// The application whose code defines these settings, in at most 256 ASCII characters. <c>GoQueue.Hosting</c> uses it to remove the
    /// settings when the code no longer has them.
    /// </summary>
    public string? DeclaredBy { get; init; }

    /// <summary>Whether the group serves an SQS queue. Its attempts are then unlimited by default. Only the broker sets this.</summary>
    public bool SqsQueue { get; internal init; }
}
