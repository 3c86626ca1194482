using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Plans;

/// <summary>Whether an act is only shown, or done as a plan has shown it, for calls that have no message of the protocol.</summary>
internal sealed class PlanChoice : V1.IPlannedRequest
{
    public bool DryRun { get; set; }

    public string Plan { get; set; } = string.Empty;
}
