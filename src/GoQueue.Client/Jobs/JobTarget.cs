using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>Names the jobs of an action, in one group and topic.</summary>
public sealed record JobTarget
{
    private JobTarget(string group, string topic) => (Group, Topic) = (group, topic);

    /// <summary>The group name.</summary>
    public string Group { get; }

    /// <summary>The topic name.</summary>
    public string Topic { get; }

    /// <summary>Whether the action only reports what it would change.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Restricts the action to one run of a unique job; see <see cref="Job.RunId"/>. Requires exactly one message id.</summary>
    public string? RunId { get; init; }

    internal IReadOnlyList<JobPosition> Positions { get; private init; } = [];

    internal IReadOnlyList<string> MessageIds { get; private init; } = [];

    internal JobPosition? Origin { get; init; }

    internal JobSelection? Selection { get; private init; }

    /// <summary>Names at most 1000 jobs by their positions.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="positions">The partition and the offset of each job.</param>
    public static JobTarget At(string group, string topic, params (int Partition, long Offset)[] positions) =>
        new(group, topic)
        {
            Positions = [.. positions.Select(static one => new JobPosition { Partition = one.Partition, Offset = one.Offset })],
        };

    /// <summary>Names at most 1000 jobs by the ids of their messages. See <see cref="GoQueueJobs.FindAsync"/>.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="messageIds">See <see cref="ProducerMessage.MessageId"/>.</param>
    public static JobTarget WithIds(string group, string topic, params string[] messageIds) =>
        new(group, topic) { MessageIds = [.. messageIds] };

    /// <summary>Selects all jobs in a state. The action takes one call for each 1000 jobs.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="state">Any state from waiting to throttled.</param>
    /// <param name="key">Only the jobs with exactly this key.</param>
    /// <param name="error">Only the jobs whose error contains this text, ignoring case.</param>
    public static JobTarget InState(string group, string topic, JobState state, string? key = null, string? error = null)
    {
        JobSelection selection = new() { State = state };
        if (key is not null)
        {
            selection.Key = key;
        }

        if (error is not null)
        {
            selection.Error = error;
        }

        return new(group, topic) { Selection = selection };
    }
}
