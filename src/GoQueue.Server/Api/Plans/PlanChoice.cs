using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Plans;

/// <summary>The dry-run and plan parameters of calls that have no protobuf request.</summary>
internal sealed class PlanChoice : V1.IPlannedRequest
{
    public bool DryRun { get; set; }

    public string Plan { get; set; } = string.Empty;
}
