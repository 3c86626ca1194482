namespace GoQueue.Client;

/// <summary>How a group divides messages among its consumers.</summary>
public enum ConsumerGroupType
{
    /// <summary>
    /// Every consumer receives messages from every partition, and each message goes to one consumer. This is the default.
    /// </summary>
    Shared,

    /// <summary>Each partition is assigned to one member, which reads it in order.</summary>
    Exclusive,
}

/// <summary>The strategy by which an exclusive group assigns partitions to its members.</summary>
public enum PartitionAssignor
{
    /// <summary>Balances partitions with as few moves as possible. This is the default.</summary>
    Sticky,

    /// <summary>Assigns the same partition numbers of different topics to the same member.</summary>
    Range,

    /// <summary>Assigns the partitions of all topics to the members in turn.</summary>
    RoundRobin,

    /// <summary>Assigns all partitions to one member. A standby member takes over if that member leaves or fails.</summary>
    Single,
}

/// <summary>The ordering guarantee of <see cref="GoQueueGroupConsumer.RunAsync"/>.</summary>
public enum HandlingOrder
{
    /// <summary>No ordering. Messages are handled as they arrive, and a failed message does not block others.</summary>
    None,

    /// <summary>
    /// This consumer handles messages with the same key sequentially. It retries a failed message locally while later messages of that key
    /// wait. In a shared group, each backoff is at most a minute.
    /// For ordering across all consumers of a shared group, see <see cref="GroupConsumerOptions.KeepKeyOrder"/>.
    /// </summary>
    PerKey,
}

/// <summary>Options for a group consumer. Validated by <see cref="GoQueueClient.CreateGroupConsumer"/>.</summary>
public sealed record GroupConsumerOptions
{
    private readonly HandlingOrder? order;

    /// <summary>
    /// The group name. Consumers with the same group name share the messages. 1 to 249 characters from <c>A-Z a-z 0-9 . _ -</c>.
    /// </summary>
    public required string Group { get; init; }

    /// <summary>
    /// The topics to read. <c>*</c> matches any characters: <c>orders-*</c> matches all topics with that prefix, including topics created
    /// later. A pattern matches dead-letter topics only if it ends with <c>.dlq</c>.
    /// </summary>
    public required IReadOnlyList<string> Topics { get; init; }

    /// <summary>
    /// Whether the consumer waits until all of its named topics exist, instead of failing with UnknownTopic. Default null: a run with a
    /// handler waits, and <see cref="GoQueueGroupConsumer.ReadAsync"/> fails.
    /// </summary>
    public bool? WaitForTopics { get; init; }

    /// <summary>Whether the dead-letter reason for a handler's exception includes the top of its stack trace. Default false.</summary>
    public bool IncludeStackTrace { get; init; }

    /// <summary>The group type, which must be the same for all consumers of the group. Default shared.</summary>
    public ConsumerGroupType Type { get; init; } = ConsumerGroupType.Shared;

    /// <summary>
    /// Whether the group preserves the order of each key across all its consumers. While messages of a key are in flight or await
    /// redelivery, later messages of that key wait. Keyless messages and other keys do not wait. The setting is fixed when the group is
    /// created: if it is true and the existing group is unordered, the consumer fails with GroupTypeMismatch. Default false: use the
    /// group's setting.
    /// </summary>
    public bool KeepKeyOrder { get; init; }

    /// <summary>
    /// The start position of a new group: <see cref="StartPosition.Earliest"/> (the default) or <see cref="StartPosition.Latest"/>.
    /// </summary>
    public StartPosition Start { get; init; } = StartPosition.Earliest;

    /// <summary>
    /// In a shared group, the lease duration (visibility timeout). If this consumer does not settle or renew a lease within this time, the
    /// message is redelivered. 1 s to 12 hours. Default null: the group's setting. Without one, the topic's setting applies, or
    /// 30 s if <see cref="Topics"/> contains a pattern.
    /// </summary>
    public TimeSpan? Visibility { get; init; }

    /// <summary>
    /// How long the consumer keeps renewing the lease of an unsettled message. After that, the lease expires and the message is
    /// redelivered. Default 30 minutes. Zero disables renewal. For a handler, a <see cref="HandlerTimeout"/> replaces this limit.
    /// </summary>
    public TimeSpan RenewFor { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>
    /// The time after which <see cref="GoQueueGroupConsumer.RunAsync"/> cancels a handler and fails its attempt. Above zero, at most a day.
    /// Default null: a handler is cancelled only when its lease ends; see <see cref="RenewFor"/>.
    /// </summary>
    public TimeSpan? HandlerTimeout { get; init; }

    /// <summary>
    /// The maximum number of prefetched messages. The actual number adapts to the consumer's speed, so that a slow consumer leaves messages
    /// for others. Default 10,000; 1 to 10,000.
    /// </summary>
    public int PrefetchMessages { get; init; } = 10_000;

    /// <summary>The approximate maximum size of prefetched keys and values in bytes. Default 16 MiB; 64 KiB to 1 GiB.</summary>
    public int PrefetchBytes { get; init; } = 16 << 20;

    /// <summary>The maximum decompressed size of one batch in bytes. Default 64 MiB; 64 KiB to 1 GiB.</summary>
    public int MaxDecompressedBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The number of messages that <see cref="GoQueueGroupConsumer.RunAsync"/> handles concurrently. Default 1; 1 to 10,000.
    /// </summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>
    /// A further limit on the handlers of <see cref="GoQueueGroupConsumer.RunAsync"/>, which several consumers share. It requires a shared
    /// group without <see cref="HandlingOrder.PerKey"/>; <see cref="KeepKeyOrder"/> is allowed. Default null.
    /// </summary>
    public SharedConcurrency? SharedConcurrency { get; init; }

    /// <summary>
    /// The ordering guarantee of <see cref="GoQueueGroupConsumer.RunAsync"/>, and in an exclusive group also that of
    /// <see cref="GoQueueGroupConsumer.RunTransactionsAsync"/>. Default: per key in an exclusive group, and none in a shared group.
    /// </summary>
    public HandlingOrder Order
    {
        get => order ?? (IsExclusive ? HandlingOrder.PerKey : HandlingOrder.None);
        init => order = value;
    }

    /// <summary>
    /// Invoked when a handler throws, before its message is nacked. Use it for logging. It must return quickly and may run concurrently.
    /// </summary>
    public Action<GroupMessage, Exception>? OnHandlerFailed { get; init; }

    /// <summary>
    /// Invoked when an acknowledgement, nack or lease extension fails, which means that the message will be redelivered to this or another
    /// consumer. It must return quickly and may run concurrently.
    /// </summary>
    public Action<SettleFailure>? OnSettleFailed { get; init; }

    /// <summary>
    /// Invoked once for each warning from the broker, such as that an undeclared group reads a job queue. The client also logs the warning.
    /// It must return quickly.
    /// </summary>
    public Action<string>? OnWarning { get; init; }

    /// <summary>How long stopping waits for running handlers and outstanding responses. Default 30 s; above zero, at most a day.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// In an exclusive group, the time without a heartbeat after which this member's partitions are reassigned. Default 30 s; 1 s to 30
    /// minutes.
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// In an exclusive group, a static member id that is stable across restarts. A consumer that rejoins with the same id within
    /// <see cref="SessionTimeout"/> gets its partitions back without a rebalance. Default null.
    /// </summary>
    public string? InstanceId { get; init; }

    /// <summary>The partition assignment strategy of a new exclusive group. Default sticky.</summary>
    public PartitionAssignor Assignor { get; init; } = PartitionAssignor.Sticky;

    /// <summary>
    /// In an exclusive group, invoked when partitions are assigned, revoked or lost. Reading of those partitions waits until it returns. An
    /// exception ends the enumeration.
    /// </summary>
    public Func<Rebalance, ValueTask>? OnRebalance { get; init; }

    /// <summary>
    /// In an exclusive group, whether requesting the next message marks all earlier messages as processed. The consumer commits that offset
    /// every <see cref="AutoCommitInterval"/>. Default false: the application acknowledges messages or calls
    /// <see cref="GoQueueGroupConsumer.CommitAsync"/>.
    /// </summary>
    public bool AutoCommit { get; init; }

    /// <summary>How often <see cref="AutoCommit"/> commits. Default 5 s; above zero, at most a day.</summary>
    public TimeSpan AutoCommitInterval { get; init; } = TimeSpan.FromSeconds(5);

    internal bool IsExclusive => Type == ConsumerGroupType.Exclusive;

    /// <exception cref="ArgumentException">An option is outside its bounds.</exception>
    internal void Validate()
    {
        OptionValidationErrors errors = new();
        errors.Unless(!string.IsNullOrEmpty(Group), $"{nameof(Group)} is empty");
        errors.Unless(
            Topics.Count > 0 && Topics.All(topic => !string.IsNullOrEmpty(topic)),
            $"{nameof(Topics)} is empty or contains an empty name"
        );
        errors.Unless(
            IsExclusive || string.IsNullOrEmpty(Group) || !GoQueueDeadLetters.IsDeadLetterTopic(Group) || !Topics.Contains(Group),
            $"{nameof(Group)} {Group} records which dead letters were redriven or discarded, so it cannot have consumers; use another name"
        );
        errors.Unless(Enum.IsDefined(Type), $"{nameof(Type)} {(int)Type} is not a valid value");
        errors.Unless(
            Start.Kind is StartKind.Earliest or StartKind.Latest,
            $"{nameof(Start)} must be earliest or latest; to start elsewhere, reset the group's offsets first"
        );
        errors.Unless(
            Visibility is not { } visibility || (visibility >= TimeSpan.FromSeconds(1) && visibility <= TimeSpan.FromHours(12)),
            $"{nameof(Visibility)} is {Visibility}; it must be between 1 s and 12 hours"
        );
        errors.Unless(
            Visibility is null || !IsExclusive,
            $"{nameof(Visibility)} applies only to shared groups; in an exclusive group, leases last until a rebalance"
        );
        errors.Unless(RenewFor >= TimeSpan.Zero, $"{nameof(RenewFor)} is negative");
        errors.UnlessBetween(PrefetchMessages, 1, 10_000, nameof(PrefetchMessages));
        errors.UnlessBetween(PrefetchBytes, 64 << 10, 1 << 30, nameof(PrefetchBytes));
        errors.UnlessBetween(MaxDecompressedBytes, 64 << 10, 1 << 30, nameof(MaxDecompressedBytes));
        errors.UnlessBetween(Concurrency, 1, 10_000, nameof(Concurrency));
        errors.Unless(
            SharedConcurrency is null || (!IsExclusive && Order == HandlingOrder.None),
            $"{nameof(SharedConcurrency)} requires a shared group without {nameof(Order)}; use {nameof(KeepKeyOrder)} instead"
        );
        errors.Unless(Enum.IsDefined(Order), $"{nameof(Order)} {(int)Order} is not a valid value");
        errors.Unless(Enum.IsDefined(Assignor), $"{nameof(Assignor)} {(int)Assignor} is not a valid value");
        if (HandlerTimeout is { } handlerTimeout)
        {
            errors.UnlessDuration(handlerTimeout, nameof(HandlerTimeout));
        }

        errors.UnlessDuration(StopTimeout, nameof(StopTimeout));
        errors.Unless(
            SessionTimeout >= TimeSpan.FromSeconds(1) && SessionTimeout <= TimeSpan.FromMinutes(30),
            $"{nameof(SessionTimeout)} is {SessionTimeout}; it must be between 1 s and 30 minutes"
        );
        errors.Unless(InstanceId is not "", $"{nameof(InstanceId)} is empty; leave it null for a dynamic member");
        errors.Unless(
            IsExclusive || (!AutoCommit && InstanceId is null && OnRebalance is null),
            $"{nameof(AutoCommit)}, {nameof(InstanceId)} and {nameof(OnRebalance)} apply only to exclusive groups"
        );
        errors.UnlessDuration(AutoCommitInterval, nameof(AutoCommitInterval));
        errors.Throw(nameof(GroupConsumerOptions));
    }
}
