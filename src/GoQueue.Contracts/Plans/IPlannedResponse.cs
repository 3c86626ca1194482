namespace GoQueue.Contracts.V1;

/// <summary>The response to an <see cref="IPlannedRequest"/>.</summary>
public interface IPlannedResponse
{
    /// <summary>The plan from a dry run, or null if the operation was performed.</summary>
    Plan Plan { get; }
}
