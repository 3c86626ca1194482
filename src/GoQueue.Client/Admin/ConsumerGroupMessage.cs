namespace GoQueue.Client;

/// <summary>What a group has done with a message.</summary>
public enum ConsumerGroupMessageState
{
    /// <summary>The group has not read in this partition.</summary>
    NotRead,

    /// <summary>It waits for its first delivery.</summary>
    Waiting,

    /// <summary>A consumer has it.</summary>
    InWork,

    /// <summary>It failed and is delivered again.</summary>
    Retrying,

    /// <summary>It was acknowledged or given up.</summary>
    Done,
}

/// <summary>Where a message is for one group.</summary>
/// <param name="State">What the group has done with it.</param>
/// <param name="Consumer">Who has it, as it named itself; null for nobody, and for who has no name.</param>
/// <param name="Attempt">The delivery that is in work; of one that comes again its failures so far.</param>
/// <param name="LeaseLeft">How long the consumer has it yet; null as long as it has the partition.</param>
/// <param name="RetryAt">When it comes again.</param>
public sealed record ConsumerGroupMessage(ConsumerGroupMessageState State, string? Consumer, int Attempt, TimeSpan? LeaseLeft, DateTimeOffset? RetryAt)
{
    /// <summary>When a reset moved the group past it. Null when none did, or no node has a record of that any more.</summary>
    public DateTimeOffset? SkippedAt { get; init; }

    /// <summary>Who asked for that reset: a user, or an address. Null when that is not known.</summary>
    public string? SkippedBy { get; init; }
}
