namespace GoQueue.Client;

/// <summary>The options of <see cref="GoQueueJobs.CreateQueueAsync"/>.</summary>
public sealed record JobQueueOptions
{
    /// <summary>The group name. Default: the queue name.</summary>
    public string? Group { get; init; }

    /// <summary>The number of partitions of a new topic. 0 uses the broker's default.</summary>
    public int Partitions { get; init; }

    /// <summary>The <see cref="TopicConfiguration.JobHistory"/> of a new topic. Default 7 days.</summary>
    public TimeSpan? History { get; init; }

    /// <summary>Whether the group runs the jobs of each key in order. An existing group must already do so. Default false.</summary>
    public bool KeepKeyOrder { get; init; }
}
