namespace GoQueue.Client;

/// <summary>The options of <see cref="GoQueueJobs.EnqueueAsync"/>.</summary>
public sealed record EnqueueOptions
{
    /// <summary>The group whose job the handle follows. Default: the topic name.</summary>
    public string? Group { get; init; }

    /// <summary>Sets <see cref="ProducerMessage.IsUnique"/>. The message needs an explicit id.</summary>
    public bool IsUnique { get; init; }

    /// <summary>Sets <see cref="ProducerMessage.Replace"/>. The message needs an explicit id.</summary>
    public bool Replace { get; init; }

    /// <summary>
    /// Identifies one run of a unique job, with 1 to 255 bytes. The same id and token are a duplicate even after that run has ended.
    /// Default: a random token.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>Runs the job after this time.</summary>
    public TimeSpan? Delay { get; init; }
}
