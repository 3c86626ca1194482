using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Planning;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// Pauses and resumes groups for REST and gRPC. A dry run reports the number of affected consumers. Codes: InvalidGroupName, UnknownGroup,
/// PreconditionFailed, MetadataUnavailable.
/// </summary>
internal static class GroupPause
{
    public static async ValueTask<Result<V1.GroupsPauseResponse>> ChangeAsync(
        BrokerPorts broker,
        V1.GroupsPauseRequest request,
        CancellationToken cancellationToken
    ) =>
        (
            await PlanRunner.RunAsync(
                request,
                () => PlanAsync(broker, request, cancellationToken),
                () => broker.Api.Groups.PauseAsync(request.Group, !request.Resume, cancellationToken)
            )
        ).TryGet(out V1.Plan? plan, out Error error)
            ? new V1.GroupsPauseResponse { Plan = plan }
            : error;

    private static async ValueTask<Result<IReadOnlyList<PlannedChange>>> PlanAsync(
        BrokerPorts broker,
        V1.GroupsPauseRequest request,
        CancellationToken cancellationToken
    )
    {
        if (
            !(await broker.Api.Groups.DescribeAsync(request.Group, cancellationToken)).TryGet(
                out GroupDescription? group,
                out Error unknown
            )
        )
        {
            return unknown;
        }

        bool isPaused = group.State == GroupState.Paused;
        return isPaused == !request.Resume
            ? (PlannedChange[])[]
            : (PlannedChange[])
                [
                    new PlannedChange(
                        $"delivery to the {group.Members.Count} consumers of group {group.Group}",
                        TextOf(isPaused),
                        TextOf(!isPaused)
                    ),
                ];
    }

    private static string TextOf(bool isPaused) => isPaused ? "paused" : "delivered";
}
