using GoQueue.Client;

namespace GoQueue.Hosting;

/// <summary>
/// The options of a consumer group, which <c>GoQueue:Groups:NAME</c> overrides. Setting any nullable option declares the group at startup,
/// which replaces all of its settings in the broker unless <see cref="Merge"/> is set.
/// </summary>
public sealed class GroupOptions
{
    private int? concurrency;

    /// <summary>
    /// The number of messages or batches per topic that this process handles concurrently. Default 1, or the limit of
    /// <see cref="GoQueueBuilder.ShareConcurrency"/>; 1 to 10,000.
    /// </summary>
    public int Concurrency
    {
        get => concurrency ?? SharedConcurrency?.Limit ?? 1;
        set => concurrency = value;
    }

    /// <summary>Failed attempts before dead-lettering. Default: the retry schedule's length plus 1, or the topic's setting.</summary>
    public int? MaxAttempts { get; set; }

    /// <summary>The delays before successive retries; the last one repeats. Default: the job queue's, or the topic's backoff.</summary>
    public IReadOnlyList<TimeSpan>? RetrySchedule { get; set; }

    /// <summary>The group's dead-letter topic, whose name must end in <c>.dlq</c>. Default: <c>TOPIC.dlq</c>.</summary>
    public string? DeadLetterTopic { get; set; }

    /// <summary>The lease duration, after which the messages of a crashed process are redelivered. Default: the topic's setting.</summary>
    public TimeSpan? Visibility { get; set; }

    /// <summary>Whether leases survive a broker restart or failover. Default false, or true in a job queue.</summary>
    public bool? DurableLeases { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.Filter"/>
    public string? Filter { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.Rate"/>
    public string? Rate { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.Concurrency"/>
    public int? GroupConcurrency { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.KeyRate"/>
    public string? KeyRate { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.KeyConcurrency"/>
    public int? KeyConcurrency { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.Burst"/>
    public int? Burst { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.KeyBurst"/>
    public int? KeyBurst { get; set; }

    /// <summary>
    /// Gives the group the retry schedule and the durable leases of a job queue. It does not keep retention from deleting unprocessed jobs;
    /// <see cref="GoQueueBuilder.AddJobQueue"/> does.
    /// </summary>
    public bool? JobQueue { get; set; }

    /// <inheritdoc cref="ConsumerGroupSettings.Observer"/>
    public bool? Observer { get; set; }

    /// <summary>
    /// Declares the group, but keeps the settings that this application has never named, such as an operator's rate limit. Default false.
    /// </summary>
    public bool Merge { get; set; }

    /// <summary>Whether messages with the same key are handled in order across all instances. Fixed when the group is created.</summary>
    public bool KeepKeyOrder { get; set; }

    /// <summary>
    /// Whether a message of a type without a handler is acknowledged. Default false: see <see cref="UnknownTypeTimeout"/>.
    /// </summary>
    public bool IgnoreUnknownTypes { get; set; }

    /// <summary>
    /// How long a message of a type without a handler is left for a newer instance before it is dead-lettered. The wait costs no attempts.
    /// Default 5 minutes; zero to a day.
    /// </summary>
    public TimeSpan UnknownTypeTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>The maximum number of messages in one call of a batch handler. Default 100; 1 to 1,000.</summary>
    public int BatchSize { get; set; } = 100;

    /// <summary>How long a batch waits for more messages after its first one. Default 100 ms; zero to a minute.</summary>
    public TimeSpan BatchWait { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Whether an operator or another application manages the group's settings. The health check then accepts a filter that this
    /// application does not declare. Default false.
    /// </summary>
    public bool IsManagedElsewhere { get; set; }

    /// <summary>The time after which a handler's token is cancelled and its attempt fails. Default 5 minutes; at most a day.</summary>
    public TimeSpan HandlerTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>How long shutdown waits for running handlers. Default 25 s, which is less than the host's shutdown timeout.</summary>
    public TimeSpan StopTimeout { get; set; } = TimeSpan.FromSeconds(25);

    /// <summary>Changes the options of the underlying consumer, such as its start position or group type.</summary>
    public Func<GroupConsumerOptions, GroupConsumerOptions>? ConfigureConsumer { get; set; }

    internal SortedSet<string> Topics { get; } = new(StringComparer.Ordinal);

    internal bool IsExplicitlyDeclared { get; set; }

    /// <summary>Null unless this is the group of a queue from <see cref="GoQueueBuilder.AddJobQueue"/>.</summary>
    internal JobQueueOptions? Queue { get; set; }

    internal SharedConcurrency? SharedConcurrency { get; set; }

    internal bool IsDeclared =>
        IsExplicitlyDeclared
        || Merge
        || JobQueue is not null
        || Observer is not null
        || MaxAttempts is not null
        || RetrySchedule is not null
        || DeadLetterTopic is not null
        || Visibility is not null
        || DurableLeases is not null
        || Filter is not null
        || Rate is not null
        || GroupConcurrency is not null
        || KeyRate is not null
        || KeyConcurrency is not null
        || Burst is not null
        || KeyBurst is not null;

    internal GroupConsumerOptions ToConsumerOptions(string group, string topic, bool isBatched = false)
    {
        GroupConsumerOptions consumer = new()
        {
            Group = group,
            Topics = [topic],
            Concurrency = isBatched ? Math.Min(Concurrency * BatchSize, 10_000) : Concurrency,
            SharedConcurrency = SharedConcurrency,
            KeepKeyOrder = KeepKeyOrder,
            Visibility = Visibility,
            StopTimeout = StopTimeout,
            IncludeStackTrace = true,
            RenewFor = TimeSpan.MaxValue, // HandlerTimeout limits the processing time instead.
        };
        return ConfigureConsumer?.Invoke(consumer) ?? consumer;
    }

    internal ConsumerGroupDefinition ToDefinition(string group)
    {
        GroupConsumerOptions consumer = ToConsumerOptions(group, Topics.Min!);
        return new ConsumerGroupDefinition(group)
        {
            Type = consumer.Type,
            Start = consumer.Start,
            KeepKeyOrder = consumer.KeepKeyOrder ? true : null,
            Assignor = consumer.Type == ConsumerGroupType.Exclusive ? consumer.Assignor : null,
            Merge = Merge || Queue is not null,
            Settings = new ConsumerGroupSettings
            {
                Topics = [.. Topics],
                MaxAttempts = MaxAttempts,
                RetrySchedule = RetrySchedule ?? [],
                DeadLetterTopic = DeadLetterTopic,
                Visibility = Visibility,
                DurableLeases = DurableLeases,
                Filter = Filter,
                Rate = Rate,
                Concurrency = GroupConcurrency,
                KeyRate = KeyRate,
                KeyConcurrency = KeyConcurrency,
                Burst = Burst,
                KeyBurst = KeyBurst,
                JobQueue = JobQueue,
                Observer = Observer,
            },
        };
    }

    /// <summary>Returns the errors, each starting with the name of its option. The broker checks its own upper limits.</summary>
    internal IEnumerable<string> Validate()
    {
        (bool IsValid, string Error)[] checks =
        [
            (Concurrency is >= 1 and <= 10_000, "Concurrency must be between 1 and 10000"),
            (BatchSize is >= 1 and <= 1000, "BatchSize must be between 1 and 1000"),
            (BatchWait is { Ticks: >= 0, TotalMinutes: <= 1 }, "BatchWait must be between zero and a minute"),
            (UnknownTypeTimeout is { Ticks: >= 0, TotalDays: <= 1 }, "UnknownTypeTimeout must be between zero and a day"),
            (!IsManagedElsewhere || !IsDeclared, "IsManagedElsewhere cannot be combined with AddGroup or a broker setting"),
            (MaxAttempts is null or >= 1, "MaxAttempts must be at least 1"),
            (GroupConcurrency is null or >= 1, "GroupConcurrency must be at least 1"),
            (KeyConcurrency is null or >= 1, "KeyConcurrency must be at least 1"),
            (Burst is null || (Burst >= 1 && Rate is not null), "Burst must be at least 1, and requires Rate"),
            (KeyBurst is null || (KeyBurst >= 1 && KeyRate is not null), "KeyBurst must be at least 1, and requires KeyRate"),
            (RetrySchedule?.All(static delay => delay >= TimeSpan.Zero) != false, "RetrySchedule must not contain a negative delay"),
            (DeadLetterTopic is null || GoQueueDeadLetters.IsDeadLetterTopic(DeadLetterTopic), "DeadLetterTopic must end in .dlq"),
            (Visibility is null or { TotalSeconds: >= 1, TotalHours: <= 12 }, "Visibility must be between 1 s and 12 hours"),
            (HandlerTimeout is { Ticks: > 0, TotalDays: <= 1 }, "HandlerTimeout must be greater than zero and at most a day"),
            (StopTimeout is { Ticks: > 0, TotalDays: <= 1 }, "StopTimeout must be greater than zero and at most a day"),
        ];
        return checks.Where(static check => !check.IsValid).Select(static check => check.Error);
    }
}
