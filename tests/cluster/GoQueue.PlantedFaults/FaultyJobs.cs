using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.PlantedFaults;

/// <summary>Plants <see cref="PlantedFault.FollowMessageId"/>.</summary>
internal sealed class FaultyJobs(IJobRequests inner) : IJobRequests
{
    public ValueTask<Result<IReadOnlyList<TopicImage>>> FindTopicsAsync(string group, string? topic, CancellationToken cancellationToken) =>
        inner.FindTopicsAsync(group, topic, cancellationToken);

    public string DeadLetterTopicOf(string group, string topic) => inner.DeadLetterTopicOf(group, topic);

    public ValueTask<Result<JobCounts>> CountAsync(string group, TopicImage topic, bool countsDead, CancellationToken cancellationToken) =>
        inner.CountAsync(group, topic, countsDead, cancellationToken);

    public ValueTask<Result<JobPage>> ListAsync(
        string group,
        IReadOnlyList<TopicImage> topics,
        JobSelection selection,
        CancellationToken cancellationToken
    ) => inner.ListAsync(group, topics, selection, cancellationToken);

    public async ValueTask<Result<JobResults>> ApplyAsync(JobActionRequest request, CancellationToken cancellationToken)
    {
        Result<JobResults> own = await inner.ApplyAsync(request, cancellationToken);
        return own is { IsOk: true, Value.Results: [{ Job.State: JobState.Failed }] }
            ? await inner.ApplyAsync(request with { Origin = null, RunId = 0 }, cancellationToken)
            : own;
    }
}
