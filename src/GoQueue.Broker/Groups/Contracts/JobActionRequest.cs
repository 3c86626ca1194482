using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>An action on jobs of one group and topic. Exactly one of positions, message ids and a selection names the jobs.</summary>
public sealed record JobActionRequest(string Group, string Topic, JobAction Action)
{
    public IReadOnlyList<(PartitionIndex Partition, Offset Offset)> Positions { get; init; } = [];

    /// <summary>An id is known for the topic's job history, or else for its deduplication window.</summary>
    public IReadOnlyList<string> MessageIds { get; init; } = [];

    /// <summary>The position that a publish returned. It selects that job among the jobs with the only message id.</summary>
    public (PartitionIndex Partition, Offset Offset)? Origin { get; init; }

    /// <summary>Like <see cref="Origin"/>, for a <see cref="Job.RunId"/>; 0 for none.</summary>
    public long RunId { get; init; }

    /// <summary>For a lookup, the group's dead-letter topic if the caller may read it. A dead job is then described as in a list.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>A job that leaves the selected state before the action reaches it is not changed.</summary>
    public JobSelection? Selection { get; init; }

    /// <summary>Stored with a dead-lettered message, and in the trace of a cancelled one.</summary>
    public string? Reason { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>How long the lookup of one job waits for its end.</summary>
    public TimeSpan Wait { get; init; }
}

/// <summary>The result of an action on one job.</summary>
/// <param name="Job">The job after the action. Only <see cref="JobAction.None"/> returns its message.</param>
/// <param name="IsChanged">In a dry run, whether the action would change the job.</param>
/// <param name="Detail">Why the job was not changed.</param>
public sealed record JobResult(Job Job, bool IsChanged, string? Detail)
{
    /// <summary>The id with which the request named the job.</summary>
    public string? MessageId { get; init; }

    /// <summary>Set if the partition's leader failed, or an open transaction holds the job. The action may have taken effect, and is safe to retry.</summary>
    public Error Error { get; init; }

    /// <summary>Whether the error is the outage of a partition that a lookup does not need if another partition has the job.</summary>
    internal bool IsDispensable { get; init; }
}

/// <param name="NextToken">For a selection: the token with which the next request continues, or null.</param>
public sealed record JobResults(IReadOnlyList<JobResult> Results, string? NextToken)
{
    /// <summary>The partitions that a selection has skipped.</summary>
    public IReadOnlyList<TopicPartition> Unavailable { get; init; } = [];
}
