using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>A job has ended without success, is still pending at the timeout, or has a result that the caller may not read.</summary>
/// <param name="messageId">The id of the job.</param>
/// <param name="job">The last known state of the job.</param>
public sealed class JobResultException(string messageId, Job job) : Exception($"Job '{messageId}' of topic '{job.Topic}' {Describe(job)}")
{
    /// <summary>The job with its state and error. <see cref="Job.IsPending"/> indicates a timeout.</summary>
    public Job Job { get; } = job;

    private static string Describe(Job job)
    {
        string state = job.State.ToString().ToLowerInvariant();
        string error = job.HasError ? $": {job.Error}" : string.Empty;
        return job switch
        {
            { ResultHidden: true } => "has finished, but reading its result needs the consume permission on the group",
            { IsPending: true } => $"is still {state} at the timeout{error}",
            _ => $"has ended in the state {state}{error}",
        };
    }
}
