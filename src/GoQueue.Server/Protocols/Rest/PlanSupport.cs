namespace GoQueue.Server.Protocols.Rest;

/// <summary>Endpoint metadata: which of the <see cref="PlannedCall.Parameters"/> a route accepts.</summary>
internal sealed record PlanSupport(IReadOnlyList<string> Parameters)
{
    public static readonly PlanSupport None = new([]);
    public static readonly PlanSupport DryRunOnly = new([PlannedCall.DryRun]);
    public static readonly PlanSupport Full = new(PlannedCall.Parameters);
}
