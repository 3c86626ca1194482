using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Groups;

/// <summary>
/// Shows and controls the single jobs of a shared group (ADR 0087). Thread-safe; any node serves the requests. Errors of every method:
/// UnknownGroup, GroupTypeMismatch, InvalidArgument (also below format level 3), and those of the partition leaders.
/// </summary>
public interface IJobRequests
{
    /// <summary>Returns the topics that the group is declared with or has read, ordered by name.</summary>
    /// <param name="topic">If set, returns only this topic, or fails with UnknownTopic or PreconditionFailed.</param>
    ValueTask<Result<IReadOnlyList<TopicImage>>> FindTopicsAsync(string group, string? topic, CancellationToken cancellationToken);

    /// <summary>Returns the name of the topic that receives the group's dead jobs from a topic.</summary>
    string DeadLetterTopicOf(string group, string topic);

    /// <param name="countsDead">Whether to scan the dead-letter topic.</param>
    ValueTask<Result<JobCounts>> CountAsync(string group, TopicImage topic, bool countsDead, CancellationToken cancellationToken);

    /// <summary>Lists jobs by topic, partition and offset. The delayed messages of a partition come last, by due time.</summary>
    /// <param name="topics">From <see cref="FindTopicsAsync"/>.</param>
    ValueTask<Result<JobPage>> ListAsync(
        string group,
        IReadOnlyList<TopicImage> topics,
        JobSelection selection,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Applies an action and returns once it is replicated. Idempotent. Positions get one result each, in request order. A message id
    /// gets one result for each partition that knows it, or else one with the state Unknown.
    /// </summary>
    ValueTask<Result<JobResults>> ApplyAsync(JobActionRequest request, CancellationToken cancellationToken);
}
