using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>The handlers that declare groups. <see cref="GroupAccess"/> authorizes the settings.</summary>
internal sealed class GroupDeclarationService(BrokerPorts broker, GroupAccess groups)
{
    public async ValueTask<Result<V1.GroupsCreateResponse>> CreateAsync(
        V1.GroupsCreateRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        new V1.GroupsCreateResponse
        {
            Definition = await DefineAsync(request.Definition ?? new(), DeclareMode.Create, http, cancellationToken),
        };

    public async ValueTask<Result<V1.GroupsDeclareResponse>> DeclareAsync(
        V1.GroupsDeclareRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        new V1.GroupsDeclareResponse
        {
            Definition = await DefineAsync(request.Definition ?? new(), DeclareMode.CreateOrUpdate, http, cancellationToken),
        };

    public async ValueTask<Result<V1.GroupsAlterResponse>> AlterAsync(
        V1.GroupsAlterRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        V1.GroupSettings changes = request.Settings ?? new();
        if ((GroupSettingsMapping.CheckUnset(changes, request.Unset) ?? GroupSettingsMapping.CheckRates(changes)) is { } error)
        {
            return error;
        }

        DeclareGroupRequest alter = new(request.Group, DeclareMode.Alter, stored =>
        {
            GroupSettings altered = GroupSettingsMapping.Patch(stored, changes, request.Unset);
            return broker.Image.Level >= FeatureLevel.RepeatedMerges ? LastMerge.Keep(stored, altered) : altered;
        });
        return new V1.GroupsAlterResponse { Definition = await SendAsync(alter, changes, request.Unset, http, cancellationToken) };
    }

    private Task<V1.GroupDefinition> DefineAsync(
        V1.GroupDefinition group,
        DeclareMode mode,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        V1.GroupSettings settings = group.Settings ?? new();
        if (
            (groups.AuthorizeUse(http, ResourceKind.Group, group.Group) ?? Validate(group) ?? GroupSettingsMapping.CheckRates(settings)) is
            { } error
        )
        {
            throw GrpcErrors.Of(error);
        }

        DeclareGroupRequest request = new(group.Group, mode, stored =>
        {
            // An application that may not undo an operator's change must still be able to start.
            GroupSettings declared = group.Merge
                ? GroupSettingsMapping.Merge(stored, settings)
                : GroupSettingsMapping.Replace(stored, settings);
            return LastMerge.IsRepeatedBy(declared) && !groups.MayAlter(http, group.Group) ? stored : LastMerge.Forget(declared);
        })
        {
            Type = group.Type == V1.GroupType.Unspecified ? null : GroupMapping.FromWire(group.Type),
            Start = GroupService.StartOf(group.Start),
            StartTime = group.HasStartTimeMs ? new UnixMillis(group.StartTimeMs) : null,
            Order = GroupService.OrderOf(group.Order),
            Assignor = group.Assignor == V1.Assignor.Unspecified ? null : GroupMapping.FromWire(group.Assignor),
        };
        return SendAsync(request, settings, [], http, cancellationToken);
    }

    private async Task<V1.GroupDefinition> SendAsync(
        DeclareGroupRequest request,
        V1.GroupSettings wire,
        IEnumerable<string> unset,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        DeclareGroupRequest guarded = request with
        {
            Authorize = async (group, settings) =>
                await groups.AuthorizeDeclarationAsync(http, group, settings, request.Mode, cancellationToken)
                ?? GroupSettingsMapping.CheckQueue(group.Settings, wire, unset),
        };
        return GroupSettingsMapping.ToWire((await broker.Api.GroupAdmin.DeclareAsync(guarded, cancellationToken)).OrThrowRpc());
    }

    private static Error? Validate(V1.GroupDefinition group) =>
        !Enum.IsDefined(group.Type) || !Enum.IsDefined(group.Start) || !Enum.IsDefined(group.Order) || !Enum.IsDefined(group.Assignor)
            ? new Error(ErrorCode.InvalidArgument, "the type, start, order or assignor has an unknown value")
        : group.HasStartTimeMs && group.Start != V1.GroupStart.Unspecified
            ? new Error(ErrorCode.InvalidArgument, "start and startTimeMs are mutually exclusive: specify only one")
        : null;
}
