namespace GoQueue.Contracts.V1;

/// <summary>A request for an operation that supports a dry run. Plans are described in proto/goqueue/v1/goqueue.proto.</summary>
public interface IPlannedRequest
{
    /// <summary>Whether to return a plan and change nothing.</summary>
    bool DryRun { get; set; }

    /// <summary>The id of a plan to apply exactly. If empty, the operation runs directly.</summary>
    string Plan { get; set; }
}
