namespace GoQueue.Client;

/// <summary>
/// Selects the dead-lettered messages to redrive and their target. Validated by <see cref="GoQueueDeadLetters.RedriveAsync"/>.
/// </summary>
public sealed record RedriveOptions
{
    /// <summary>Redrives only the messages for which this predicate returns true. Default null: all messages.</summary>
    public Func<DeadLetter, bool>? Where { get; init; }

    /// <summary>The target topic. Default null: each message returns to its source topic.</summary>
    public string? To { get; init; }

    /// <summary>
    /// Whether every group of the source topic receives a message. Default false: only the group that dead-lettered it. In any other topic,
    /// every group receives the message.
    /// </summary>
    public bool AllGroups { get; init; }

    /// <summary>The maximum number of messages per second. Default null: no limit.</summary>
    public double? Rate { get; init; }

    /// <summary>Stops after this many messages. Default null: stops after examining all messages that existed at the start.</summary>
    public long? Max { get; init; }

    /// <summary>
    /// A message that has already been redriven this many times is left in place, so that a poison message does not loop forever. Default
    /// 3; at least 1.
    /// </summary>
    public int MaxRedrives { get; init; } = 3;

    /// <summary>Invoked after each message is republished, to report progress. It must return quickly.</summary>
    public Action<DeadLetter>? OnRedriven { get; init; }

    /// <exception cref="ArgumentException">An option is outside its bounds.</exception>
    internal void Validate()
    {
        OptionValidationErrors errors = new();
        errors.Unless(To is not "", $"{nameof(To)} is empty; leave it null to redrive to the source topic");
        errors.Unless(Rate is null or (> 0 and < 1e9), $"{nameof(Rate)} is {Rate}; it must be greater than zero");
        errors.Unless(Max is null or > 0, $"{nameof(Max)} is {Max}; it must be greater than zero");
        errors.Unless(MaxRedrives >= 1, $"{nameof(MaxRedrives)} is {MaxRedrives}; it must be at least 1");
        errors.Throw(nameof(RedriveOptions));
    }
}

/// <summary>The result of a redrive.</summary>
/// <param name="Redriven">Messages that were republished and acknowledged in the dead-letter topic.</param>
/// <param name="Left">Messages left in place because they were not selected.</param>
/// <param name="TooOften">Messages left in place because they have reached the redrive limit.</param>
public sealed record RedriveReport(long Redriven, long Left, long TooOften)
{
    /// <summary>Messages left in place because their key in a compacted topic has since been changed or deleted.</summary>
    public long Superseded { get; init; }
}
