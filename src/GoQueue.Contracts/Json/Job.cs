using System.Text.Json.Serialization;
using GoQueue.Contracts.Json;

namespace GoQueue.Contracts.V1;

/// <summary>A message as one shared group sees it. System.Text.Json serializes a job as the REST API does.</summary>
[JsonConverter(typeof(MessageJsonConverter<Job>))]
public sealed partial class Job
{
    /// <summary>Whether the job has not ended yet.</summary>
    public bool IsPending => State is JobState.Waiting or JobState.Running or JobState.Retrying or JobState.Delayed or JobState.Throttled;
}
