using System.Globalization;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Planning;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Sqs.Sns.Topics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// Deletes groups for REST and gRPC. A dry run lists the committed offsets that would be lost. Codes: InvalidGroupName, UnknownGroup,
/// GroupNotEmpty, PreconditionFailed, MetadataUnavailable.
/// </summary>
internal sealed class GroupDeletion(BrokerPorts broker, Authorizer access)
{
    public async ValueTask<Result<V1.GroupsDeleteResponse>> DeleteAsync(
        V1.GroupsDeleteRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        (await RunAsync(request, http, cancellationToken)).TryGet(out V1.Plan? plan, out Error error)
            ? new V1.GroupsDeleteResponse { Plan = plan }
            : error;

    private async ValueTask<Result<V1.Plan?>> RunAsync(
        V1.GroupsDeleteRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        string name = request.Group;
        bool mayBeSnsTopic = request.AllowSnsTopic && name.EndsWith(SnsTopicSettings.Suffix, StringComparison.Ordinal);
        if (mayBeSnsTopic && await broker.Api.Offsets.CatchUpAsync(cancellationToken) is { } unavailable)
        {
            return unavailable;
        }

        if (!mayBeSnsTopic || !broker.Image.TryGetGroup(name, out GroupImage? group) || group.Settings?.SnsTopic is not { } topic)
        {
            return await PlanRunner.RunAsync(
                request,
                () => PlanAsync(http, name, cancellationToken),
                () => broker.Api.Groups.DeleteAsync(name, cancellationToken)
            );
        }

        PlannedChange[] changes =
        [
            new PlannedChange($"SNS topic {name}", "there", null),
            .. topic
                .Subscriptions.Where(one => access.IsVisible(http, ResourceKind.Topic, one.Queue))
                .Select(static one => new PlannedChange($"subscription of queue {one.Queue}", "there", null)),
        ];
        return access.Authorize(http, AccessActions.Delete, ResourceKind.Topic, name) is { } denied
            ? denied
            : await PlanRunner.RunAsync(request, () => new(changes), () => SnsTopicDeletion.RunAsync(broker.Api, group));
    }

    private async ValueTask<Result<IReadOnlyList<PlannedChange>>> PlanAsync(
        HttpContext http,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (!(await broker.Api.Groups.DescribeAsync(name, cancellationToken)).TryGet(out GroupDescription? group, out Error unknown))
        {
            return unknown;
        }

        Error? protection = RedriveGroups.CheckDeletion(broker.Image, name)
            ?? QueueSettings.CheckDeletion(broker.Image, name)
            ?? (broker.Image.TryGetGroup(name, out GroupImage? image) ? SnsTopicSettings.CheckUse(image) : null);
        if (protection is { } protectedGroup)
        {
            return protectedGroup;
        }

        return group.Members.Count > 0
            ? new Error(ErrorCode.GroupNotEmpty, $"group {name} has {group.Members.Count} members; stop them first")
            : (PlannedChange[])
                [
                    new PlannedChange($"group {name}", "there", null),
                    .. group
                        .Partitions.Where(place =>
                            !place.Committed.IsNone
                            && access.IsVisible(http, ResourceKind.Topic, place.Topic)
                            && !access.HidesLag(http.Caller(), name, place.Topic)
                        )
                        .Select(place => new PlannedChange(
                            $"committed offset in {place.Topic}/{place.Partition.Partition}",
                            place.Committed.Value.ToString(CultureInfo.InvariantCulture),
                            null
                        )),
                ];
    }
}
